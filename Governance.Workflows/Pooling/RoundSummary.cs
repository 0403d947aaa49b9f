using Mesh.Learning.Pooling;

namespace Governance.Workflows.Pooling;

/// <summary>What people read of a round, in the ledger and before they vote.</summary>
internal static class RoundSummary
{
    /// <summary>It is the reason of a proposal.</summary>
    private const int MostCharacters = 2000;

    /// <summary>Who took part comes last: if the text has to be cut, the pool itself still names them.</summary>
    public static string Of(TrialResult trial, IEnumerable<Absence> absent)
    {
        var leftOut = trial.LeftOut.Select(harm => new Absence(harm.Member, $"its sums for {harm.Expert} predict the others' feedback worse")).Concat(absent)
            .GroupBy(absence => absence.Why, (why, all) => $"{string.Join(", ", all.Select(absence => absence.Member))} ({why})").ToArray();
        var text = string.Join(' ',
            trial.Judges == 0
                ? "No two members share an expert, so nothing could be evaluated."
                : $"The others' sums help to predict the feedback of {trial.Helped} of {trial.Judges} members.",
            $"Left out: {(leftOut.Length == 0 ? "nobody" : string.Join("; ", leftOut))}." +
                (trial.HeldBack.Count == 0 ? "" : $" Given less weight because too few others could check them: {string.Join(", ", trial.HeldBack)}."),
            $"Took part: {(trial.Pool.Members.IsEmpty ? "nobody" : string.Join(", ", trial.Pool.Members.Keys))}.");
        return text.Length <= MostCharacters ? text : $"{text[..(MostCharacters - 3)]}...";
    }
}
