using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Runner.Experts;

namespace Expert.Worker.Child;

/// <summary>
/// The rest of the child's worker: witness, gateway and host of stages. It starts after the first answer, or when the runner needs it.
/// Until then the router, which is the runner's only caller, keeps the halts.
/// </summary>
internal sealed class LateWorker : ISplitter
{
    private readonly TaskCompletionSource _needed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<IMeshNode> _node = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ISplitter? _splitter;

    public Task Needed => _needed.Task;

    /// <summary>Completes when it has started.</summary>
    public Task<IMeshNode> Node => _node.Task;

    public Task<IMeshNode> StartAsync(CancellationToken cancellationToken)
    {
        _needed.TrySetResult();
        return Node.WaitAsync(cancellationToken);
    }

    public void OnStarted(IServiceProvider services)
    {
        _splitter = services.GetRequiredService<ISplitter>();
        _node.SetResult(services.GetRequiredService<IMeshNode>());
    }

    public async Task WaitForRoomAsync(CancellationToken cancellationToken) =>
        await (await SplitterAsync(cancellationToken)).WaitForRoomAsync(cancellationToken);

    public async Task CheckSizeAsync(ExpertSpec spec, long bytes, CancellationToken cancellationToken) =>
        await (await SplitterAsync(cancellationToken)).CheckSizeAsync(spec, bytes, cancellationToken);

    public async Task<ModelCard> InspectAsync(ExpertSpec spec, CancellationToken cancellationToken) =>
        await (await SplitterAsync(cancellationToken)).InspectAsync(spec, cancellationToken);

    public async Task<ISplitBackend> LoadAsync(HostedExpert expert, ExpertSpec spec) =>
        await (await SplitterAsync(expert.Stopping)).LoadAsync(expert, spec);

    private async Task<ISplitter> SplitterAsync(CancellationToken cancellationToken)
    {
        await StartAsync(cancellationToken);
        return _splitter!;
    }
}
