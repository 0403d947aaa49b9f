using System.Text.Json;
using Mesh.Learning.Evaluation;
using Spectre.Console;
using Spectre.Console.Rendering;
using static System.FormattableString;

namespace Mesh.Tool.Learning;

/// <summary>What feedback changed and what it was worth, for people.</summary>
internal static class LearningView
{
    /// <summary>Below these an estimate rests on too few answers, or leaves out too many. The console warns at the same.</summary>
    private const double LeastEffective = 30, LeastCoverage = 0.95;

    /// <summary>30 ratings of equal weight may add up to 29.999999.</summary>
    private const double Rounding = 1e-6;

    public static string Count(long number, string noun) => Invariant($"{number} {noun}{(number == 1 ? "" : "s")}");

    public static IRenderable Of(LearningStatus status)
    {
        var grid = Tables.Grid();
        Tables.Row(grid, "method", JsonNamingPolicy.SnakeCaseLower.ConvertName(status.Method.ToString()));
        if (status.Idle is { } idle)
            Tables.Row(grid, "idle", $"{idle} Feedback is kept, and changes no answer now.");
        Tables.Row(grid, "member", status.Member);
        Tables.Row(grid, "feedback", $"{Count(status.Lessons, "rating")} by {status.People} {(status.People == 1 ? "person" : "people")}, {status.Yours} by you");
        if (status.Ignored > 0)
            Tables.Row(grid, "ignored", $"{status.Ignored} of them, by a vote");
        if (status.Waiting > 0)
            Tables.Row(grid, "waiting", $"{status.Waiting} of them have not reached the swarm yet");
        Tables.Row(grid, "answers", $"{status.Answers} since this router started; learning changed who led {status.Changed} of them");
        if (status.Experts.Count == 0)
            return grid;

        var experts = Tables.Table("expert", "liked", "disliked", "bonus (nats)", "leads by the gate alone", "leads now");
        foreach (var e in status.Experts)
            experts.AddRow(Tables.Cells(e.Expert, $"{e.Up}", $"{e.Down}", Invariant($"{e.Bonus:+0.00;-0.00;0.00}"), $"{e.LedByGate}", $"{e.LedNow}"));
        var parts = new List<IRenderable> { grid, experts };
        if (status.Replayed > 0)
            parts.Add(new Text(
                $"Bonus and leads are for the newest {Count(status.Replayed, "rated question")}. {(status.Moves.Count == 0 ? "None moved to another expert." : "These moved:")}"));
        if (status.Moves.Count > 0)
        {
            var moves = Tables.Table("from", "to", "questions");
            foreach (var move in status.Moves)
                moves.AddRow(Tables.Cells(move.From, move.To, $"{move.Questions}"));
            parts.Add(moves);
        }
        return new Rows(parts);
    }

    public static Table Of(IEnumerable<(string Name, Estimate? Estimate)> ways)
    {
        var table = Tables.Table("experts chosen by", "liked", "95 % interval", "effective ratings", "coverage");
        foreach (var (name, e) in ways)
            table.AddRow(e is null ? Tables.Cells(name, "-", "-", "0", "-") : Tables.Cells(
                name, Invariant($"{e.Liked * 100:0} %"), Invariant($"{e.Low * 100:0} to {e.High * 100:0} %"),
                Invariant($"{Math.Floor(e.Effective + Rounding)}"), Invariant($"{e.Coverage:0.00}")));
        return table;
    }

    /// <summary>Why an estimate says little; null where it can be used.</summary>
    public static string? Doubt(Estimate? estimate) => estimate switch
    {
        null => "no rated answer was chosen this way.",
        { Effective: < LeastEffective - Rounding } => $"fewer than {LeastEffective} effective ratings are too few to judge it.",
        { Coverage: < LeastCoverage } => Invariant($"its coverage is below {LeastCoverage}. It often chooses experts that nobody rated on such questions."),
        _ => null,
    };
}
