using Mesh.Contracts.Experts;
using Mesh.Inference.Splitting;
using Mesh.Splitting.StageFiles;
using Mesh.Splitting.Stages;

namespace Mesh.Splitting.StageHosting;

/// <summary>The worker itself as a host of stages.</summary>
internal sealed class OwnHost(StageRunner runner, TimeProvider time) : IStageHost
{
    public string Name => runner.Host;

    public bool IsJoined => false;

    public IReadOnlyList<ModelCard> Models => [];

    public Task<HostRoom> RoomAsync(ExpertId expert, CancellationToken cancellationToken) =>
        CallAsync("report its free memory", () => runner.RoomAsync(expert, cancellationToken), cancellationToken);

    public Task FetchAsync(StageOrder order, StageFile file, Action<long> progress, CancellationToken cancellationToken) =>
        CallAsync($"store {StageRunner.NameOf(order.Expert, order.Layers)}", async () =>
        {
            await using var link = MemoryLink.To((far, closed) => runner.ReceiveAsync(new(far, far), closed));
            await new StageSender(new(link, link), file, progress, time).RunAsync(order, cancellationToken);
            return true;
        }, cancellationToken);

    public async Task<IStage> LoadAsync(StageOrder order, CancellationToken cancellationToken) =>
        await CallAsync($"load {StageRunner.NameOf(order.Expert, order.Layers)}", () => runner.LoadAsync(order, cancellationToken), cancellationToken);

    private async Task<T> CallAsync<T>(string purpose, Func<Task<T>> call, CancellationToken cancellationToken)
    {
        try
        {
            return await call();
        }
        catch (Exception fault)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new StageException($"The worker '{Name}' failed to {purpose}. {fault.Message}", fault);
        }
    }
}
