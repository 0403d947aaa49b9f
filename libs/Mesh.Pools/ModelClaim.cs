using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Routing;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;

namespace Mesh.Pools;

/// <summary>Has the experts of one request loaded, and keeps them so until it is disposed.</summary>
internal sealed class ModelClaim(ModelChoice choice, TimeSpan? keepAlive, IExpertDirectory experts, IPoolRules rules, Residency residency, LoadingWait wait) : IDisposable
{
    private readonly long _began = wait.Now;
    private Hold? _hold, _ofJoined;

    public ModelChoice Choice => choice;

    /// <summary>The members that fit into memory together.</summary>
    public IReadOnlyList<ExpertStatus> Members { get; private set; } = Residency.Fitting(choice.Members, 0);

    /// <summary>Admits <see cref="Members"/>, and to the default ensemble also whoever joins it later.</summary>
    public ExpertFilter Wanted => !choice.IsOpen ? new(Members.Select(e => e.Id))
        : Members.Count == choice.Members.Count ? ExpertFilter.All
        : new(null, choice.Members.Except(Members).Select(e => e.Id));

    /// <summary>Whether the request would have to wait for a load that is under way.</summary>
    public bool IsLoading => IsAnyAwaited(Current());

    private ExpertId? Only => choice.IsAlone ? Members[0].Id : null;

    /// <summary>Starts the load, and waits until llama.cpp has accepted the vocabulary. The router can then read it while the worker reads the weights.</summary>
    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        await HoldAsync(0, cancellationToken);
        await wait.WhileAsync(() => Current().FirstOrDefault() is { Progress: 0 } first && IsAnyAwaited([first]), Only, choice.Pool.Queue, _began, cancellationToken);
    }

    /// <param name="longest">Tokens of the longest prompt. Where not all members fit, those that can read it come first.</param>
    /// <param name="tokens">That each member will hold for the request.</param>
    /// <exception cref="ApiException">Unavailable: it failed to load, the wait was too long, or the mesh is halted.</exception>
    public async ValueTask LoadAsync(int longest, long tokens, CancellationToken cancellationToken)
    {
        Members = Residency.Fitting([.. Members.OrderBy(e => e.Model!.ContextLength <= longest)], tokens);
        await HoldAsync(tokens, cancellationToken);
        var isLoaded = await wait.WhileAsync(() => IsLoading, Only, choice.Pool.Queue, _began, cancellationToken);
        if (Only is { } only && (Current().FirstOrDefault() ?? throw ApiErrors.ModelNotFound(only.Value)) is { State: not ExpertState.Ready } expert)
            throw ModelChooser.NotReady(expert);
        if (!isLoaded)
            throw ModelChooser.StillLoading();
    }

    public void Dispose()
    {
        _hold?.Dispose();
        _ofJoined?.Dispose();
    }

    private async ValueTask HoldAsync(long tokens, CancellationToken cancellationToken)
    {
        if (!rules.MaySpeak)
            throw ApiErrors.Halted();
        // A joined machine can keep its memory for ever, so an ensemble that has members of its own does not wait for it.
        var joined = Members.Where(e => e.Model!.IsJoined).Select(e => e.Id).ToList();
        if (joined.Count == Members.Count)
            joined.Clear();
        if (joined.Count > 0)
            _ofJoined = residency.Hold(joined, tokens, keepAlive, _ofJoined);
        var hold = _hold = residency.Hold(Members.Select(e => e.Id).Except(joined), tokens, keepAlive, _hold);
        if (!await wait.WhileAsync(() => !hold.IsGranted, Only, choice.Pool.Queue, _began, cancellationToken))
            throw new NotReadyException("Other models are still using the memory that this one needs. Please try again later. `mesh ps` shows what is loaded.", Only);
    }

    private List<ExpertStatus> Current()
    {
        var ids = Members.Select(e => e.Id).ToHashSet();
        return [.. experts.List().Where(e => ids.Contains(e.Id))];
    }

    /// <summary>An ensemble goes on without a member that is moving, being tried, short of memory or on a joined machine, as long as it has another.</summary>
    private bool IsAnyAwaited(List<ExpertStatus> members)
    {
        var isAnyReady = members.Exists(e => e.State == ExpertState.Ready);
        return members.Exists(e => e.State != ExpertState.Ready && experts.IsLoading(e.Id)
            && (!isAnyReady || (e is not { State: ExpertState.Loading, Reason: not null } && experts.IsCold(e.Id) && rules.Admits(choice.Pool, e.Id))));
    }
}
