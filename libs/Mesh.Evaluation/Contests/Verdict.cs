using System.Globalization;

namespace Mesh.Evaluation.Contests;

public enum Outcome
{
    Pays,
    DoesNotPay,
    TooFewQuestions,
    /// <summary>No expert was asked alone.</summary>
    NotCompared,
}

/// <summary>Whether the mesh is worth more than one of its experts.</summary>
/// <param name="Expert">The one that decides it.</param>
/// <param name="Points">The mesh's lead over that expert.</param>
/// <param name="Text">One sentence.</param>
public sealed record Verdict(Outcome Outcome, string? Expert, Estimate? Points, string Text)
{
    /// <summary>Points. No number of questions shows that two are equal, only that they differ by less than this.</summary>
    private const double SmallLead = 5;

    /// <summary>Below it the interval is too narrow: three wins in three questions would count as proof.</summary>
    public const int MinQuestions = 10;

    /// <param name="lead">In points, over the strongest rival.</param>
    public static Outcome OutcomeOf(Estimate lead, int questions) =>
        questions < MinQuestions ? Outcome.TooFewQuestions : lead.Low > 0 ? Outcome.Pays : lead.High < SmallLead ? Outcome.DoesNotPay : Outcome.TooFewQuestions;

    /// <summary>The mesh pays only if it is ahead of every expert, so testing many of them makes a false yes no likelier.</summary>
    /// <param name="expertsAsked">By the mesh, per token.</param>
    public static Verdict Of(Contender mesh, IReadOnlyList<Contender> experts, double expertsAsked)
    {
        if (Contender.BestOf(experts) is not { } best)
            return new(Outcome.NotCompared, null, null, "No verdict: no expert was asked alone.");
        var (count, unbeaten) = (best.Answered.Length, Contender.BestOf(experts.Where(one => LeadOver(one).Low <= 0)));
        var outcome = OutcomeOf(LeadOver(unbeaten ?? best), count);
        var rival = unbeaten ?? best;
        var (name, lead) = (rival.Name, LeadOver(rival));
        var opening = outcome switch
        {
            Outcome.Pays => $"The mesh pays: its lead over its best expert, {name},",
            Outcome.DoesNotPay => $"The mesh does not pay: use {name} alone, since the mesh's lead over it",
            _ => $"Too few questions to tell: the mesh's lead over {name}",
        };
        return new(outcome, name, lead, string.Create(
            CultureInfo.InvariantCulture,
            $"{opening} is {InWords(lead)} on {count} question{(count == 1 ? "" : "s")}, "
            + $"at a cost of {expertsAsked:f2} experts per token instead of 1."));

        Estimate LeadOver(Contender one) => mesh.LeadOver(one, one.Answered).Points;
    }

    public static string InWords(Estimate lead) =>
        string.Create(CultureInfo.InvariantCulture, $"{Whole(lead.Value)} points (95 % interval {Whole(lead.Low)} to {Whole(lead.High)})");

    private static int Whole(double points) => (int)Math.Round(points, MidpointRounding.AwayFromZero);
}
