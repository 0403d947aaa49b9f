using Mesh.Serving.Consensus;

namespace Mesh.Tool.Consensus;

/// <param name="Ballot">Null: the request failed.</param>
internal sealed record GradedAnswer(Ballot? Ballot, bool IsRight, int Tokens);

/// <summary>What the members, each asked alone, have answered to one question.</summary>
/// <param name="Larger">The answer of the model that disagreements go to, if there is one.</param>
internal sealed record Poll(GradedAnswer[] Answers, GradedAnswer? Larger = null)
{
    public bool IsRight(IReadOnlyList<decimal> weights) => Tally.Of([.. Answers.Select(answer => answer.Ballot)], weights) is { } tally && Answers[tally.Winner].IsRight;

    /// <summary>The vote as the router would hold it if all members wrote equally fast.</summary>
    public Vote Replay(IReadOnlyList<decimal> weights, bool escalates = false)
    {
        var (ballots, pending, written) = (new Ballot?[Answers.Length], new Queue<int>(Enumerable.Range(0, Answers.Length).OrderBy(i => Answers[i].Tokens)), 0);
        escalates &= Larger is { Ballot: not null };
        while (!(escalates ? Tally.Of(ballots, weights) is { IsSplit: true } : Tally.IsCertain(ballots, weights, pending)) && pending.TryDequeue(out var next))
            (ballots[next], written) = (Answers[next].Ballot, Answers[next].Tokens);
        var (tally, tokens) = (Tally.Of(ballots, weights), Answers.Sum(answer => Math.Min(answer.Tokens, written)));
        return escalates && tally is { IsSplit: true } ? new(Larger!.IsRight, tokens + Larger.Tokens, tally.Agreement, IsEscalated: true)
            : new(tally is not null && Answers[tally.Winner].IsRight, tokens, tally?.Agreement);
    }
}

/// <param name="Tokens">That all models wrote together.</param>
/// <param name="Agreement">See <see cref="Tally.Agreement"/>.</param>
internal sealed record Vote(bool IsRight, int Tokens, double? Agreement = null, bool IsEscalated = false);
