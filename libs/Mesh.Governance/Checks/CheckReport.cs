using System.Text.Json.Serialization;
using Mesh.Statistics;

namespace Mesh.Governance.Checks;

[JsonConverter(typeof(SnakeCaseEnum<CheckStatus>))]
public enum CheckStatus
{
    /// <summary>The change is tried only after its vote.</summary>
    Waiting,
    Running,
    Passed,

    /// <summary>There are no answers to compare.</summary>
    Skipped,

    /// <summary>Clearly fewer answers are right.</summary>
    Loss,

    /// <summary>The changed model cannot be loaded, or fails to compute.</summary>
    Broken,

    /// <summary>A router or a model did not answer, so nothing is known.</summary>
    Unavailable,
}

/// <summary>How many questions of one set were answered correctly.</summary>
/// <param name="Before">Without the change.</param>
/// <param name="After">With it.</param>
/// <param name="Lost">Right before, and wrong after.</param>
public sealed record CheckScore(string Set, int Questions, int Before, int After, int Lost)
{
    /// <summary>The name of the questions that every mesh has.</summary>
    public const string BuiltIn = "built-in";

    private const double Level = 0.05;

    /// <summary>The sign test needs five lost answers, which a small set does not have.</summary>
    private const int MinHalved = 3;

    /// <summary>More are lost than won beyond chance, by the exact one-sided sign test (McNemar 1947). Or half of the right ones are gone.</summary>
    public bool IsLoss => Counts && (Tails.Binomial(0.5, Lost + Won, Lost) <= Level || (Before - After >= MinHalved && 2 * After <= Before));

    /// <summary>A toy or a specialist gets only a few built-in questions right, and losing those does not show that it is broken.</summary>
    internal bool Counts => Set != BuiltIn || IsSound(Before);

    /// <summary>Whether so many right answers are at least a quarter.</summary>
    public bool IsSound(int right) => 4 * right >= Questions;

    private int Won => After - Before + Lost;
}

/// <summary>An answer that was right before and is wrong after. Long texts are cut.</summary>
public sealed record WorseAnswer(string Question, IReadOnlyList<string> Accept, string Before, string After);

/// <summary>One model's answers with and without a change.</summary>
/// <param name="Scores">One for each set, the built-in one first.</param>
/// <param name="Worse">The first few.</param>
/// <param name="SpeedBefore">Tokens a second of one answer; null: it was too short to tell.</param>
public sealed record ModelResult(
    string Model, IReadOnlyList<CheckScore> Scores, IReadOnlyList<WorseAnswer> Worse, double? SpeedBefore = null, double? SpeedAfter = null)
{
    /// <summary>Of the sets that count. If none does, that of the built-in one.</summary>
    public CheckScore Total => Scores.Where(score => score.Counts).ToList() is [_, ..] sets
        ? new("all", sets.Sum(s => s.Questions), sets.Sum(s => s.Before), sets.Sum(s => s.After), sets.Sum(s => s.Lost))
        : Scores[0];

    /// <summary>Each set also counts alone. So questions that a bad model gets right cannot hide a loss, and adding a set needs no vote.</summary>
    [JsonIgnore]
    public CheckScore? Loss => Scores.Prepend(Total).FirstOrDefault(score => score.IsLoss);
}

/// <summary>What the checks say of a change.</summary>
/// <param name="Summary">For people, in sentences.</param>
public sealed record CheckReport(CheckStatus Status, string Summary, IReadOnlyList<ModelResult> Models)
{
    private const int MaxSummary = 1500, MaxWorse = 10;

    [JsonIgnore]
    public bool HasPassed => Status is CheckStatus.Passed or CheckStatus.Skipped;

    public static CheckReport Without(CheckStatus status, string why) => new(status, Cut(why, MaxSummary), []);

    /// <param name="notes">Sentences about what was not compared.</param>
    public static CheckReport Of(IReadOnlyList<ModelResult> models, IReadOnlyList<string> notes)
    {
        var lost = models.Where(model => model.Loss is not null).ToList();
        var (status, lead) = lost.Count > 0 ? (CheckStatus.Loss, "The checks show a clear loss.")
            : models.Count > 0 ? (CheckStatus.Passed, "The checks passed.")
            : (CheckStatus.Skipped, "The checks have nothing to compare.");
        var summary = string.Join(' ', (lost.Count > 0 ? lost : models).Select(Describe).Prepend(lead).Concat(notes));
        var shown = Math.Max(1, MaxWorse / Math.Max(1, models.Count));
        return new(status, Cut(summary, MaxSummary), [.. models.Select(model => model with { Worse = [.. model.Worse.Take(shown)] })]);
    }

    /// <summary>At most so many characters, and no half of one.</summary>
    public static string Cut(string text, int length) =>
        text.Length <= length ? text : text[..(char.IsHighSurrogate(text[length - 2]) ? length - 2 : length - 1)] + "…";

    private static string Describe(ModelResult model)
    {
        var score = model.Loss ?? model.Total;
        var set = score == model.Total ? "" : $" in '{score.Set}'";
        return $"Right answers of '{model.Model}'{set}: {score.Before} of {score.Questions} before, {score.After} after."
            + (score.Counts || score.IsSound(score.After) ? "" : " It knows too few of these questions to be judged by them.");
    }
}
