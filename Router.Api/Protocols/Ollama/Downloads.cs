using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools.Experts;

namespace Router.Api.Protocols.Ollama;

/// <summary>The experts that pulls have registered and that are not complete yet. One is removed again when the last pull that waits for it ends without success.</summary>
internal sealed partial class Downloads(ExpertDirectory experts, TimeProvider time, ILogger<Downloads> log) : IDisposable
{
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromMinutes(1);

    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly Dictionary<ExpertId, int> _pulls = [];

    /// <summary>Registers the expert, or joins the pull that has.</summary>
    /// <param name="spec">What to register; null for an expert that is there already.</param>
    /// <returns>Whether a pull has registered it. Then <see cref="LeaveAsync"/> must follow.</returns>
    public async Task<bool> EnterAsync(ExpertId id, ExpertSpec? spec, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            if (_pulls.TryGetValue(id, out var count))
                _pulls[id] = count + 1;
            if (count > 0 || spec is null)
                return count > 0;
            var isNew = experts.List().All(e => e.Id != id);
            // Not given up with the client, which could leave it stored and unknown here.
            using var limit = new CancellationTokenSource(ChangeTimeout, time);
            await experts.RegisterAsync(spec, limit.Token);
            return isNew && _pulls.TryAdd(id, 1);
        }
        catch (SpecStoreException fault)
        {
            throw ApiErrors.NoStore(fault.Message);
        }
        finally
        {
            _turn.Release();
        }
    }

    public async Task LeaveAsync(ExpertId id, bool isComplete)
    {
        await _turn.WaitAsync(CancellationToken.None);   // every turn has a timeout
        try
        {
            if (!_pulls.TryGetValue(id, out var count))
                return;
            if (count > 1 && !isComplete)
                _pulls[id] = count - 1;
            else if (_pulls.Remove(id) && !isComplete)
            {
                using var limit = new CancellationTokenSource(ChangeTimeout, time);
                await experts.RemoveAsync(id, limit.Token);
            }
        }
        catch (Exception fault) when (fault is SpecStoreException or OperationCanceledException)
        {
            LogNotRemoved(id, fault.Message);
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    [LoggerMessage(LogLevel.Warning, "Failed to remove expert {Expert} after its pull failed: {Reason}")]
    private partial void LogNotRemoved(ExpertId expert, string reason);
}
