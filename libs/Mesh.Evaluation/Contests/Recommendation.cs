using System.Globalization;
using Mesh.Statistics;

namespace Mesh.Evaluation.Contests;

/// <summary>Who should answer for <c>mesh</c>, by the owner's questions.</summary>
/// <param name="Voters">Their ids.</param>
/// <param name="Text">Whole sentences.</param>
public sealed record Recommendation(string[] Voters, string Text)
{
    /// <summary>What applies it; null: the mesh already answers so.</summary>
    public string? Command { get; init; }

    /// <summary>Of a mix: its tokens per second, as a share of the best expert's alone.</summary>
    public double? Speed { get; init; }
}

/// <summary>Chooses between the leader, a better expert and the mixes. The simpler choice stands unless another is ahead beyond chance.</summary>
/// <param name="speedOf">Measures a contender's tokens per second.</param>
/// <param name="signer">Who would sign the proposal; null: that is not known, or need not be said.</param>
public sealed class Advisor(MeshMembers now, Func<string, CancellationToken, Task<double>> speedOf, string? signer)
{
    public async Task<Recommendation> RecommendAsync(
        Contender mesh, IReadOnlyList<Contender> experts, IReadOnlyList<Contender> mixes, CancellationToken cancellationToken)
    {
        var (count, family) = (mesh.Answered.Length, experts.IntersectBy(now.Members.Concat(now.Fallbacks), one => one.Name).ToList());
        if (count < Verdict.MinQuestions)
            return new(now.Members, $"Recommendation: change nothing yet. A comparison needs at least {Verdict.MinQuestions} questions.");
        if (family.Find(one => one.Name == now.Members[0]) is not { } leader)
            return new(now.Members, $"Recommendation: change nothing yet. The leader, {now.Members[0]}, was not asked alone.");
        var best = Contender.BestOf(family.Prepend(leader))!;
        var winner = now.Members.Length > 1 && IsAhead(mesh, best, tests: 1) ? mesh : null;
        // A mix with more members must also beat the winner so far.
        foreach (var mix in mixes.Where(mix => mix.Answered.Length == count).OrderBy(mix => (MembersOf(mix).Length, -mix.RightCount)))
            if (IsAhead(mix, best, mixes.Count) && IsAhead(mix, winner ?? mesh, mixes.Count))
                winner = mix;
        if (winner is null)
            return Alone(best, leader, family.Count, Contender.BestOf(now.Members.Length > 1 ? mixes.Prepend(mesh) : mixes));
        var (together, alone) = (await speedOf(winner.Name, cancellationToken), await speedOf(best.Name, cancellationToken));
        var (voters, share) = (winner == mesh ? now.Members : MembersOf(winner), alone > 0 ? together / alone : 1);
        var cost = string.Create(CultureInfo.InvariantCulture, $"It has {share:f2} of that one's speed: {together:f1} instead of {alone:f1} tokens per second.");
        var choice = winner == mesh ? "keep the mix as it is" : $"mix {winner.Name}";
        return Made(voters, $"{choice}. Its lead over {best.Name} alone is {LeadOf(winner, best)}. {cost}", winner) with { Speed = share };
    }

    private static string[] MembersOf(Contender mix) => mix.Name.Split(MeshMembers.Plus);

    private static Lead Paired(Contender one, Contender rival) => one.LeadOver(rival, [.. one.Answered.Intersect(rival.Answered)]);

    /// <param name="tests">So many contenders had this chance, so the interval is wider (Bonferroni).</param>
    private static bool IsAhead(Contender one, Contender rival, int tests) => Paired(one, rival) is var (won, lost, count)
        && Interval.OfPairs(won, lost, count, 1 - (1 - Critical.UsualConfidence) / Math.Max(1, tests)).Low > 0;

    private static string LeadOf(Contender one, Contender rival) => Verdict.InWords(Paired(one, rival).Points);

    /// <param name="mix">The best one, which has shown no gain.</param>
    private Recommendation Alone(Contender best, Contender leader, int experts, Contender? mix)
    {
        // A leader that got fewer questions was clearly behind.
        var chosen = leader.Answered.Length < best.Answered.Length || IsAhead(best, leader, experts - 1) ? best : leader;
        var text = chosen != leader ? $"let {chosen.Name} answer alone. Its lead over {leader.Name} is {LeadOf(chosen, leader)}."
            : now.Members.Length > 1 ? $"let {chosen.Name} answer alone." : $"keep {chosen.Name} alone.";
        if (mix is not null)
            text += $" No mix is ahead beyond chance: the best one's lead over {best.Name} is {LeadOf(mix, best)}."
                + (Paired(mix, best).Points.Value > 0 ? " More questions may show a gain." : "");
        return Made([chosen.Name], text, chosen);
    }

    private Recommendation Made(string[] voters, string text, Contender measured) => new(voters, $"Recommendation: {text}")
    {
        Command = voters.ToHashSet().SetEquals(now.Members) ? null
            : $"mesh propose voters {string.Join(' ', voters)} --reason \"{measured.RightCount} of {measured.Answered.Length} answers right\""
                + (signer is null ? "" : $" --as {signer}"),
    };
}
