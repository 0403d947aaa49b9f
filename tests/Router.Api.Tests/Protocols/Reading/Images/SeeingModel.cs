using Mesh.Contracts.Experts;
using Mesh.Inference.Experts;
using Mesh.Testing.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.Protocols.Reading.Images;

/// <summary>A tiny Gemma 3 with its projector and a real encoder. Its weights are random.</summary>
public sealed class SeeingModel : IAsyncLifetime
{
    private LlamaExpert? _expert;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _expert?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    internal async Task<RouterHost> StartAsync(params string[] settings)
    {
        _expert ??= await LlamaExpert.LoadAsync(
            new() { Id = ExpertId.Parse("gemma"), ModelPath = TodayModels.Path("gemma3"), ProjectorPath = TodayModels.Path("gemma3-projector"), Threads = 1 },
            new() { EncoderProgram = "Expert.Worker" }, NullLogger.Instance);
        var experts = new ScriptedWorkers();
        experts.Put(_expert);
        return await RouterHost.StartToysAsync(experts, null, settings);
    }
}
