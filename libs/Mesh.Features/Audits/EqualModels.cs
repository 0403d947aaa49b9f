using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Table;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Audits;

/// <summary>
/// Finds the reference for an audit: a ready replica of the same expert elsewhere, else a copy of a worker's model. It gets users' text, so it is never on an untrusted machine.
/// For one audit at a time, except for <see cref="CanAudit"/>.
/// </summary>
public sealed class EqualModels(
    ExpertDirectory directory, ModelDirectory pools, IPoolRules rules, Residency residency, AuditStore store, ReferenceCopy copy, ModelHashes hashes,
    IOptions<RegistryOptions> registry, TimeProvider time)
{
    public const string NoFiles = "no-files";

    /// <summary>Ready replicas among which the least busy one is chosen.</summary>
    private const int MaxCandidates = 8;

    /// <summary>A copy that could not be loaded is not tried again for so long.</summary>
    private static readonly TimeSpan CopyPause = TimeSpan.FromSeconds(10);

    private readonly Dictionary<(ExpertId Model, string? Beside), (string Reason, string Message, long At)> _failedCopies = [];

    /// <summary>False where it is known that no trusted machine has its model. It asks no actor.</summary>
    public bool CanAudit(ExpertId replica) => !IsSplit(replica) && TrustedOf(directory.ExpertOf(replica)).Any();

    /// <exception cref="NoEqualModelException">It no longer exists.</exception>
    public Hosted Find(ExpertId replica)
    {
        var spec = directory.SpecOf(replica) ?? throw new NoEqualModelException("gone", $"The replica '{replica}' no longer exists.");
        var (machine, status) = (spec.Source.Machine, directory.Find(replica));
        return new(replica, machine is not null, machine ?? status?.Worker, status?.Model);
    }

    /// <param name="tokens">That it must hold at once.</param>
    /// <param name="first">The reference of the first reading. Its host is taken again only if no other can read the session, and only if it is one's own.</param>
    /// <exception cref="NoEqualModelException">There is none.</exception>
    /// <exception cref="ExpertUnreachableException">A worker did not answer.</exception>
    public async Task<EqualModel> OpenAsync(Hosted audited, int tokens, Hosted? first, CancellationToken cancellationToken)
    {
        if (!rules.MaySpeak)
            throw new NoEqualModelException("halted", "The mesh is halted, so no session is audited.");
        var trusted = TrustedOf(directory.ExpertOf(audited.Name));
        var specs = (audited.IsJoined ? trusted : [audited.Name]).Select(directory.SpecOf).OfType<ExpertSpec>();
        // A copy would go to a fixed worker, which loads nothing where the expert is parked.
        var own = trusted.Any(IsParked) ? null : specs.FirstOrDefault(spec => spec.Source.Machine is null);
        if (first is not null && await FindSecondAsync(audited, first, trusted, own, tokens, cancellationToken) is { } second)
            return second;
        if (await FindReadyAsync(audited, null, trusted, tokens, cancellationToken) is { } ready)
            return ready;
        if (own is not null)
            return await CopyAsync(own, audited, cancellationToken);
        if (!trusted.Any())
            throw new NoEqualModelException(NoFiles, $"No trusted machine of this mesh has the files of '{audited.Name}'.");
        // Only its own machine can load it. The next session finds it ready.
        foreach (var replica in trusted.Where(one => !IsParked(one) && (audited.IsJoined || one != audited.Name)).Take(1))
            residency.Preload(replica, evicts: false);
        throw new NoEqualModelException("not-loaded", $"No trusted replica that can read the session of '{audited.Name}' is ready.");
    }

    /// <returns>A reference on another host than <paramref name="first"/>. Null: there is none, and that one may confirm its own finding.</returns>
    private async Task<EqualModel?> FindSecondAsync(Hosted audited, Hosted first, IEnumerable<ExpertId> trusted, ExpertSpec? own, int tokens, CancellationToken cancellationToken)
    {
        if (await FindReadyAsync(audited, first, trusted, tokens, cancellationToken) is { } ready)
            return ready;
        // No reference is on an untrusted machine, so a joined one is one's own.
        var isOwn = first.IsJoined || registry.Value.OwnWorkers;
        try
        {
            if (own is not null && copy.Find(own, audited) is { } open && !open.Replica.IsBeside(first))
                return await CheckAsync(open, audited, cancellationToken);
            if (own is not null && await copy.OpenAsync(own, [audited, first], cancellationToken) is { } other)
                return await CheckAsync(other, audited, cancellationToken);
        }
        catch (Exception fault) when (isOwn && fault is NoEqualModelException or ExpertUnreachableException)
        {
            return null;
        }
        // With two workers and no replicas, the copy on the other worker is the only reference that the mesh can have.
        return isOwn || ReplicaTable.IsReferenceName(first.Name) ? null : throw new NoEqualModelException(
            "unconfirmed", $"'{first.Name}' found a breach, but its worker is not trusted (Mesh__OwnWorkers), and no other worker can confirm it. Add a worker.");
    }

    /// <param name="other">Its host is left out, as that of <paramref name="audited"/> is.</param>
    private async Task<EqualModel?> FindReadyAsync(Hosted audited, Hosted? other, IEnumerable<ExpertId> trusted, int tokens, CancellationToken cancellationToken)
    {
        var ready = trusted.Select(ReadyOf).OfType<EqualModel>()
            .Where(one => one.Replica.Name != audited.Name && !one.Replica.IsBeside(audited) && other?.IsBeside(one.Replica) != true && one.Replica.Card!.ContextLength >= tokens)
            .Take(MaxCandidates).OrderBy(one => one.Load!.AllSessions);
        foreach (var one in ready)
            if (await hashes.AreEqualAsync(audited, one.Replica, cancellationToken))
                return one;
        return null;
    }

    private async Task<EqualModel> CheckAsync(EqualModel model, Hosted audited, CancellationToken cancellationToken) =>
        await hashes.AreEqualAsync(audited, model.Replica, cancellationToken)
            ? model
            : throw new NoEqualModelException("other-files", $"The worker '{model.Replica.Host}' has different model files than '{audited.Name}' declares.");

    /// <summary>They come first, so the untrusted ones, which may be thousands, are not looked at.</summary>
    private IEnumerable<ExpertId> TrustedOf(ExpertId expert) =>
        directory.ReplicasOf(expert).TakeWhile(replica => !directory.IsUntrusted(replica)).Where(replica => !IsSplit(replica));

    /// <summary>A chain is no reference, and is not audited: its stages compute with several builds.</summary>
    private bool IsSplit(ExpertId replica) => directory.Find(replica) is { Model.IsSplit: true } or { MissingBytes: > 0 };

    private bool IsParked(ExpertId replica) => directory.Find(replica) is { IsParked: true };

    private EqualModel? ReadyOf(ExpertId replica)
    {
        var pool = pools.PoolOf(replica);
        return PeerIndex.Of(pool.Experts.Peers).Find(new(replica)) is { IsUntrusted: false, Load: { IsLeaving: false, IsSilent: false } } peer
            && rules.Admits(pool, replica) && !store.IsWrong(replica)
            ? new(new(replica, peer.Card.IsJoined, peer.Host, peer.Card), peer.Channel, peer.Load)
            : null;
    }

    private async Task<EqualModel> CopyAsync(ExpertSpec spec, Hosted audited, CancellationToken cancellationToken)
    {
        var key = (spec.Id, audited.IsJoined ? null : audited.Host);
        if (_failedCopies.TryGetValue(key, out var last) && time.GetElapsedTime(last.At) < CopyPause)
            throw new NoEqualModelException(last.Reason, last.Message);
        try
        {
            var model = copy.Find(spec, audited) ?? await copy.OpenAsync(spec, [audited], cancellationToken)
                ?? throw new NoEqualModelException("one-worker", $"The only worker is '{audited.Host}', and a worker cannot audit itself.");
            _failedCopies.Remove(key);
            return await CheckAsync(model, audited, cancellationToken);
        }
        // A fault of a machine must not keep other machines from being audited.
        catch (NoEqualModelException none) when (!audited.IsJoined || copy.Find(spec, audited) is null)
        {
            _failedCopies[key] = (none.Reason, none.Message, time.GetTimestamp());
            throw;
        }
    }
}
