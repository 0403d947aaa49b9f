using Mesh.Contracts.Experts;
using Mesh.Inference.Chains;
using Mesh.Inference.Experts;
using Mesh.Splitting.StageFiles;
using Mesh.Splitting.Stages;

namespace Mesh.Splitting.StageHosting;

/// <summary>A stage that is loaded in this process.</summary>
/// <param name="open">Its file, which nobody deletes while it is open.</param>
public sealed class RunningStage(string host, StoredStage file, IDisposable open, LlamaExpert expert, Action<RunningStage> onFreed, TimeProvider time) : IStage
{
    public const string Freed = "The stage is no longer loaded.";

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _lost = new(), _stop = new();
    private readonly List<Task> _links = [];
    private Task? _freeing;

    /// <summary>Tells it from the expert's earlier and later stages.</summary>
    public Guid Id { get; } = Guid.NewGuid();

    internal StoredStage File => file;

    public ModelCard Card => expert.Card;

    public CancellationToken Lost => _lost.Token;

    public Task<Stream> ConnectAsync(CancellationToken cancellationToken) => _stop.IsCancellationRequested
        ? Task.FromException<Stream>(new StageException($"The worker '{host}' failed to open a link. {Freed}"))
        : Task.FromResult<Stream>(MemoryLink.To((link, closed) => ServeAsync((server, end) => server.RunAsync(link, link, end), closed)));

    /// <summary>Runs one link, which ends before the stage is freed.</summary>
    public async Task ServeAsync(Func<StageServer, CancellationToken, Task> run, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token, cancellationToken);
        Task link;
        lock (_gate)
        {
            if (_freeing is not null)
                throw new IOException(Freed);
            _links.RemoveAll(other => other.IsCompleted);
            _links.Add(link = Task.Run(() => run(new(expert, time), end.Token), CancellationToken.None));
        }
        await link;
    }

    /// <summary>Frees it without its owner's asking.</summary>
    public Task DropAsync()
    {
        _ = _lost.CancelAsync();
        return DisposeAsync().AsTask();
    }

    public ValueTask DisposeAsync()
    {
        lock (_gate)
            return new(_freeing ??= Task.Run(FreeAsync));
    }

    private async Task FreeAsync()
    {
        await Task.WhenAll([_stop.CancelAsync(), .. _links]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await expert.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        open.Dispose();
        onFreed(this);
    }
}
