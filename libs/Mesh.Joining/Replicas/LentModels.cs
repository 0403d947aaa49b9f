using Mesh.Contracts.Experts;
using Mesh.Joining.Lending;
using Mesh.Runner;
using Mesh.Runner.Experts;

namespace Mesh.Joining.Replicas;

/// <summary>Unloads a resting machine's models, but never under an answer of its owner, and loads them again afterwards.</summary>
internal sealed class LentModels(JoinedExperts experts, JoinedServers servers, ModelRunner host, TimeProvider time) : ILentModels
{
    /// <summary>For a model that the owner has used during the rest, so that a chat does not wait for a load at each turn.</summary>
    private static readonly TimeSpan OwnersKeepAlive = TimeSpan.FromMinutes(5);

    private readonly Dictionary<HostedExpert, long> _usedAt = [];
    private HashSet<HostedExpert> _lent = [];

    public bool IsComputing => host.List().Any(expert => expert.IsActive || expert.IsInUse || expert is { HoldsMemory: true, Loading.IsCompleted: false });

    public void OnRest()
    {
        _lent = [.. Held().Where(expert => expert.HoldsMemory)];
        _ = servers.UnloadAsync();
    }

    public bool Free()
    {
        foreach (var expert in Held().Where(expert => expert.HoldsMemory))
        {
            if (expert.IsInUse || (!_lent.Contains(expert) && (expert.IsActive || !_usedAt.ContainsKey(expert))))
                _usedAt[expert] = time.GetTimestamp();
            else if (_lent.Contains(expert) || time.GetElapsedTime(_usedAt[expert]) >= OwnersKeepAlive)
                host.Want(Wanted.Unloaded, expert.Spec);
        }
        // The owner's router unloads models too, and an entry would keep their remains alive.
        foreach (var gone in _usedAt.Keys.Except(Held()).ToList())
            _usedAt.Remove(gone);
        return Held().Any(expert => expert.State == ExpertState.Draining);
    }

    public void OnWake()
    {
        _usedAt.Clear();
        foreach (var expert in Held().IntersectBy(_lent.Select(one => one.Spec), one => one.Spec))
            host.Want(Wanted.Loaded, expert.Spec);
        _lent = [];
        _ = experts.LoadSkippedAsync();
    }

    private IEnumerable<HostedExpert> Held() => experts.Offered.Select(model => host.Find(model.Spec.Id)).OfType<HostedExpert>();
}
