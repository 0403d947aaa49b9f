using System.IO.Pipelines;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Inference.Tokenizer;
using Mesh.Pools.Experts;
using Mesh.Runner.Experts;
using Mesh.Runner.Http;
using Mesh.Runner.Steps;
using Mesh.Testing.Governance;
using Mesh.Workers;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.Workers.Streaming;

/// <summary>A model in llama.cpp, behind signed streams whose frames go through memory.</summary>
internal sealed class StreamedModel(HostedExpert expert, ModelTokenizer tokenizer) : IAsyncDisposable
{
    private readonly ExpertMetrics _metrics = new();

    public HostedExpert Expert => expert;

    public ModelTokenizer Tokenizer => tokenizer;

    /// <param name="settings">Of <c>Mesh:Inference</c>, such as <c>Threads=1</c>.</param>
    public static async Task<StreamedModel> LoadAsync(string path, params string[] settings)
    {
        var host = Host.CreateEmptyApplicationBuilder(new() { Args = [.. settings.Select(setting => $"--Mesh:Inference:{setting}")] });
        using var loader = new LlamaExpertLoader(host.Configuration, host.Environment, NullLoggerFactory.Instance);
        var head = Mesh.Platform.Catalog.HeadFiles.Of(path);
        var expert = new HostedExpert(new() { Id = ExpertId.Parse("a"), ModelPath = path, HeadPath = head }, TimeProvider.System) { IsWanted = true };
        expert.Loaded(await loader.LoadAsync(expert.Spec, 4L << 30, expert, default));
        return new(expert, ModelTokenizer.Load(path));
    }

    public Task<DirectExpertChannel> ConnectAsync(ExpertId replica, ISessionRecords records) => DirectExpertChannel.OpenAsync(
        replica, (request, _) => Task.FromResult(Serve(request)), TimeSpan.FromMinutes(1), _metrics, TimeProvider.System, NullLogger.Instance,
        default, records);

    public async ValueTask DisposeAsync()
    {
        await expert.UnloadAsync();
        tokenizer.Dispose();
        _metrics.Dispose();
    }

    private OpenedStream Serve(StreamRequest request)
    {
        var (steps, replies) = (new Pipe(new(useSynchronizationContext: false)), new Pipe(new(useSynchronizationContext: false)));
        var stream = new StepStream(expert, TimeProvider.System, sender => new SessionHeads(request.Replica.Name, new FakeNode(), sender));
        _ = Task.Run(() => request.Sender.RunAsync(steps.Writer.AsStream(), request.Stop));
        _ = Task.Run(() => stream.RunAsync(steps.Reader.AsStream(), replies.Writer.AsStream(), request.Stop));
        return new(replies.Reader.AsStream(), IsSigned: true, null);
    }
}

/// <summary>The experts of a mix.</summary>
internal sealed class StreamedModels(StreamedModel[] all) : IAsyncDisposable
{
    public StreamedModel First => all[0];

    public StreamedModel[] Others => all[1..];

    /// <inheritdoc cref="StreamedModel.LoadAsync"/>
    public static async Task<StreamedModels> LoadAsync(string[] paths, params string[] settings) =>
        new(await Task.WhenAll(paths.Select(path => StreamedModel.LoadAsync(path, settings))));

    public async ValueTask DisposeAsync()
    {
        foreach (var model in all)
            await model.DisposeAsync();
    }
}
