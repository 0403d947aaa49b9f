using Mesh.Contracts.Experts;
using Mesh.Inference.Experts;
using Mesh.Testing.Models;
using Mesh.Testing.Servers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.Sources;

public enum Source
{
    TokenLoop,
    LlamaServer,

    /// <summary>llama-server without its route for counting.</summary>
    WithoutCounts,
}

/// <summary>For each family, one router whose tiny model has the given source. Gemma's roles must alternate, and Qwen knows tools.</summary>
public sealed class SourceMesh : IAsyncLifetime
{
    public const string Gemma = "gemma3", Qwen = "qwen35";
    public const int Context = 2048;

    private readonly Dictionary<string, RouterHost> _routers = [];
    private readonly Stack<IAsyncDisposable> _running = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var one in _running)
            await one.DisposeAsync();
    }

    internal async Task<RouterHost> OfAsync(Source source, string family) =>
        _routers.GetValueOrDefault(family) ?? (_routers[family] = await StartAsync(source, family));

    private async Task<RouterHost> StartAsync(Source source, string family)
    {
        var (file, projector, workers) = (TodayModels.Path(family), TodayModels.Projector(family), new ScriptedWorkers());
        if (source == Source.TokenLoop)
        {
            workers.Put(Keep(await LlamaExpert.LoadAsync(new() { Id = ExpertId.Parse(family), ModelPath = file, ProjectorPath = projector },
                new() { EncoderProgram = "Expert.Worker", Threads = 1, MaxContext = Context }, NullLogger.Instance)));
            return Keep(await RouterHost.StartToysAsync(workers, null));
        }
        var llama = Keep(new LlamaServer(file, "--mmproj", projector, "--alias", family, "-c", $"{Context}", "-np", "1"));
        await llama.ReadyAsync();
        var url = source == Source.LlamaServer ? llama.Url : await WithoutCountsAsync(llama);
        var router = Keep(await RouterHost.StartAsync(workers, null, $"--Mesh:Models=server:{url}"));
        await router.Directory.UntilAsync(() => router.Directory.Now.All.Any(row => row.State == ReplicaState.Ready));
        return router;
    }

    private async Task<Uri> WithoutCountsAsync(LlamaServer llama)
    {
        // llama-server closes a connection when it likes, and a POST that had just taken it is not sent again.
        llama.Client.DefaultRequestHeaders.ConnectionClose = true;
        var proxy = Keep(await StandInServer.StartAsync());
        proxy.Routes.Clear();
        proxy.Routes[$"{StandInServer.Chat}/input_tokens"] = call => call.ErrorAsync(404, "Not Found");
        proxy.Routes["*"] = async call =>
        {
            using var reply = await (call.Body.Count == 0 ? llama.Client.GetAsync(call.Path) : llama.Client.PostAsJsonAsync(call.Path, call.Body));
            (call.Context.Response.StatusCode, call.Context.Response.Headers.Server) = ((int)reply.StatusCode, $"{reply.Headers.Server}");
            await reply.Content.CopyToAsync(call.Context.Response.Body);
        };
        return proxy.Url;
    }

    private T Keep<T>(T one) where T : IAsyncDisposable
    {
        _running.Push(one);
        return one;
    }
}
