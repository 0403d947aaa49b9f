using Mesh.Evaluation;
using Mesh.Evaluation.Consensus;
using Mesh.Evaluation.Contests;
using Mesh.Evaluation.Racing;
using Spectre.Console;
using static System.FormattableString;

namespace Mesh.Tool.Answers;

/// <summary>The results of <c>mesh eval answers</c>, for people.</summary>
internal static class ResultViews
{
    public static void Show(this Results results, Terminal terminal, int atOnce)
    {
        Write("right answers, % [95 % interval]", results.Shares);
        if (results.Leads is [_, ..] leads)
            Write("lead of the mesh, points, paired", leads);
        Print(terminal, results.Summary(atOnce));

        void Write(string corner, (string Name, Estimate?[] Columns)[] rows)
        {
            var table = Consoles.Table(corner, results.Columns.Select(column => $"{Plain.Of(column.Name)} ({column.Questions})"));
            foreach (var (name, columns) in rows)
                table.AddRow([Plain.Markup(name), .. columns.Select(Cell)]);
            terminal.Out.Write(table);
        }

        static string Cell(Estimate? estimate) =>
            estimate is var (value, low, high) ? Markup.Escape(Invariant($"{value:0} [{low:0}, {high:0}]").Replace("-0", "0")) : "-";
    }

    public static void Show(this ConsensusResults results, Terminal terminal)
    {
        var table = Consoles.Table($"{results.Questions} questions",
            ["right, %", "tokens per question", .. results.Weights is null ? Array.Empty<string>() : ["fitted weight"]]);
        foreach (var row in results.Rows)
        {
            string[] weight = results.Weights?.TryGetValue(row.Name, out var fitted) == true ? [Invariant($"{fitted:0.00}")] : [];
            table.AddRow([Plain.Markup(row.Name), Invariant($"{row.Percent:0.0}"), Invariant($"{row.Tokens:0}"), .. weight]);
        }
        var levels = Consoles.Table("agreement", ["questions", "right, %"]);
        foreach (var level in results.Agreement)
            levels.AddRow(level.Agreement is { } share ? Invariant($"{share:0.00}") : "not compared", $"{level.Questions}", Invariant($"{level.Percent:0}"));
        terminal.Out.Write(table);
        terminal.Out.Write(levels);
        Print(terminal, results.Notes.Append(results.Verdict.Text));
    }

    public static void Show(this RaceResults results, Terminal terminal)
    {
        var table = Consoles.Table($"{results.Questions} questions", ["right, %", "seconds", "tokens waited", "tokens computed"]);
        foreach (var row in results.Rows)
            table.AddRow(row.Name, Invariant($"{row.Percent:0.0}"), Invariant($"{row.Seconds:0.0}"),
                Invariant($"{row.Waited:0}"), Invariant($"{row.Tokens:0}"));
        terminal.Out.Write(table);
        Print(terminal, results.Notes.Append(results.Verdict.Text));
    }

    private static void Print(Terminal terminal, IEnumerable<string> lines)
    {
        foreach (var line in lines)
            terminal.Print(Plain.Of(line));
    }
}
