using Mesh.Evaluation.Contests;
using Mesh.Serving.Consensus;
using Mesh.Serving.Results;

namespace Mesh.Evaluation.Consensus;

/// <summary>What the members, each asked alone, have answered to the question of this number.</summary>
/// <param name="areSamples">Of one model, so the shorter thought wins a tie.</param>
internal sealed class Poll(int number, string question, Contender[] members, bool areSamples = false)
{
    /// <summary>One for each member; null where its request failed.</summary>
    public Ballot?[] Ballots { get; } = [.. members.Select(member => member.Replies[number] is { Failure: null } reply
        ? new Ballot(new ResultReader(question).Read(reply.Text, reply.IsAtLimit), reply.IsAtLimit, areSamples ? reply.ThoughtTokens : 0)
        : (Ballot?)null)];

    public bool IsRight(int member) => members[member].Right[number];

    public bool IsRight(IReadOnlyList<decimal> weights) => Tally.Of(Ballots, weights) is { } tally && IsRight(tally.Winner);

    /// <summary>The vote as the router would hold it if all members wrote equally fast.</summary>
    /// <param name="larger">The model that disagreements go to, if there is one.</param>
    public Vote Replay(IReadOnlyList<decimal> weights, Contender? larger = null)
    {
        var (lengths, escalates) = (Array.ConvertAll(members, one => one.Replies[number]!.Tokens), larger?.Replies[number] is { Failure: null });
        var (ballots, pending, written) = (new Ballot?[members.Length], new Queue<int>(Enumerable.Range(0, members.Length).OrderBy(i => lengths[i])), 0);
        while (!Tally.IsOpenText(ballots, weights)
            && !(escalates ? Tally.Of(ballots, weights) is { IsSplit: true } : Tally.IsCertain(ballots, weights, pending, i => Math.Min(Ballots[i]?.Thought ?? 0, written)))
            && pending.TryDequeue(out var next))
            (ballots[next], written) = (Ballots[next], lengths[next]);
        var (tally, tokens) = (Tally.Of(ballots, weights), lengths.Sum(length => Math.Min(length, written)));
        return escalates && tally is { IsSplit: true }
            ? new(larger!.Right[number], tokens + larger.Replies[number]!.Tokens, tally.Agreement, IsEscalated: true)
            : new(tally is not null && IsRight(tally.Winner), tokens, tally?.Agreement);
    }
}

/// <param name="Tokens">That all models wrote together.</param>
/// <param name="Agreement">See <see cref="Tally.Agreement"/>.</param>
internal sealed record Vote(bool IsRight, int Tokens, double? Agreement, bool IsEscalated = false);
