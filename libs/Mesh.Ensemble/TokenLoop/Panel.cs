using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// Which experts get a lane in a session, so that its cost depends on K and not on the size of the mesh: those of which the gate expects most. Among equals it takes
/// those that had the conversation's last turn, then the least busy, then those that have waited longest. A request that must be repeatable goes by its prompt instead.
/// </summary>
internal sealed class Panel(Rotation rotation, GenerationRequest request, SessionRouting routing)
{
    /// <summary>In nats. Without it, a tiny lead would keep the others from ever showing what they can do.</summary>
    private const double Alike = 0.5;

    private readonly long _number = rotation.Next();

    private bool IsRepeatable => routing.Options.Deterministic || request.Sampling.Seed is not null;

    /// <summary>Of the prompt and the seed.</summary>
    private ulong Key => field != 0 ? field : field = Rotation.KeyOf(request.Prompt.Span, request.Sampling.Seed);

    /// <param name="experts">The admitted replicas of each expert that has no lane yet, in the order of the pool.</param>
    /// <param name="seats">1 or more.</param>
    /// <returns>Each with its <see cref="Lane.Precedence"/>, from 0.</returns>
    public IEnumerable<(ExpertPeer[] Replicas, int Precedence)> Choose(List<ExpertPeer[]> experts, int seats)
    {
        var isAll = experts.Count <= seats;
        var chosen = isAll ? experts : Few(experts, seats);
        // Greedy sampling promises the same text too, which a small ensemble can keep: all its experts vote on the first token.
        var isFixed = IsRepeatable || (isAll && request.Sampling.Temperature == 0);
        var shift = (int)((isFixed ? Key : isAll ? (ulong)_number : PromptMarks.Add((ulong)_number, 0)) % (ulong)chosen.Count);
        return chosen.Select((replicas, i) => (replicas, (i + shift) % chosen.Count + (isFixed ? 0 : SessionsOf(replicas) * chosen.Count)));
    }

    /// <summary>Replicas share their expert's sessions, so one stands for all.</summary>
    private static int SessionsOf(ExpertPeer[] replicas) => replicas[0].Load.AllSessions;

    private List<ExpertPeer[]> Few(List<ExpertPeer[]> experts, int seats)
    {
        var (earlier, key) = IsRepeatable ? ([], Key)
            : (rotation.ExpertsBefore(request.Prompt.Span, request.Scope.Owner, forgets: !request.Scope.IsAhead), (ulong)_number);
        var readers = request.Readers.Experts ?? [];
        var ranked = experts.OrderBy(replicas => (
            replicas[0].Card.ContextLength <= request.Prompt.Length,
            !readers.Contains(replicas[0].Id),
            -Math.Round(routing.ExpectedOf(replicas[0]) / Alike),
            !earlier.Contains(replicas[0].Id),
            IsRepeatable ? default : (SessionsOf(replicas), rotation.LastOf(replicas[0].Id)),
            HashOf(key, replicas[0].Id))).ToList();
        var chosen = ranked[..seats];
        // A stranger's weight is capped only beside one that has proven more.
        var proven = ranked.MaxBy(replicas => replicas[0].Standing.Proven)!;
        if (seats > 1 && readers.Count == 0 && !chosen.Contains(proven))
            chosen[^1] = proven;
        ExpertId[] names = [.. chosen.Select(replicas => replicas[0].Id)];
        var open = request.Scope.IsAhead ? Math.Min(PromptMarks.OpenEnd, request.Prompt.Length / 2) : 0;
        rotation.Record(request.Prompt.Span[..^open], request.Scope.Owner, names, _number);
        request.Readers.Experts ??= names;
        return chosen;
    }

    private static ulong HashOf(ulong key, ExpertId expert) => expert.Value.Aggregate(key, static (hash, letter) => PromptMarks.Add(hash, letter));
}
