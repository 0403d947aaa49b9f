using Mesh.Governance.Checks;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Mesh.Tool.Governance.Proposals;

/// <summary>The result of a proposal's checks, for people.</summary>
internal static class CheckView
{
    public static IEnumerable<IRenderable> Of(CheckReport? report)
    {
        foreach (var model in report?.Models ?? [])
        {
            var scores = Tables.Table($"checks of {Plain.Of(model.Model)}", "before", "after");
            foreach (var score in model.Scores)
                scores.AddRow(Tables.Cells($"right answers, {score.Set}", $"{score.Before} of {score.Questions}",
                    $"{score.After} of {score.Questions}{(score.IsLoss ? ", a clear loss" : "")}"));
            scores.AddRow(Tables.Cells("speed", SpeedOf(model.SpeedBefore), SpeedOf(model.SpeedAfter)));
            yield return scores;
            if (model.Worse.Count == 0)
                continue;
            var worse = Tables.Table($"got worse ({model.Worse.Count} of {model.Scores.Sum(score => score.Lost)})", "accepted", "before", "after");
            foreach (var answer in model.Worse)
                worse.AddRow(Tables.Cells(
                    OneLine(answer.Question), string.Join(", ", answer.Accept), OneLine(answer.Before), OneLine(answer.After)));
            yield return worse;
        }
    }

    /// <summary>A cell would show a line break as its code.</summary>
    private static string OneLine(string text) => text.ReplaceLineEndings(" ");

    private static string SpeedOf(double? speed) => speed is { } tokens ? $"{tokens:0.#} tokens/s" : "-";
}
