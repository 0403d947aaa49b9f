using System.Text.Json;
using Mesh.Statistics;
using Mesh.Tool.Governance;
using Mesh.Tool.Learning;
using Mesh.Tool.Verbs;
using Spectre.Console;

namespace Mesh.Tool.Answers;

/// <summary>What a <see cref="Contest"/> found, in percent with 95 % intervals.</summary>
/// <param name="others">Experts, and their best of several tries.</param>
/// <param name="rivals">Those of them that the mesh is compared with.</param>
/// <param name="took">For all answers of the mesh.</param>
internal sealed class Results(CheckedQuestion[] questions, Contender mesh, IReadOnlyList<Contender> others, IReadOnlyList<Contender> rivals, TimeSpan took)
{
    private const string All = "all";

    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    private readonly (string Name, int[] Numbers)[] _columns =
    [
        .. Enumerable.Range(0, questions.Length).GroupBy(i => questions[i].Domain).Select(domain => (domain.Key, domain.ToArray())),
        (All, [.. Enumerable.Range(0, questions.Length)]),
    ];

    private int Tokens => Math.Max(1, mesh.Replies.Sum(reply => reply.Tokens));

    private double MixedShare => (double)mesh.Replies.Sum(reply => reply.Mixed) / Tokens;

    private double ExpertsAsked => (double)mesh.Replies.Sum(reply => reply.Asked) / Tokens;

    private double Speed => Tokens / Math.Max(took.TotalSeconds, 1e-3);

    public void Show(Terminal terminal, int atOnce)
    {
        terminal.Out.Write(Table("right answers, % [95 % interval]", [.. others, mesh], Share));
        if (rivals.Count > 0)
            terminal.Out.Write(Table("lead of the mesh, points, paired", rivals, Lead));
        terminal.Print(FormattableString.Invariant($"The mesh asked {ExpertsAsked:f2} experts per token, and more than one for {100 * MixedShare:f1} % of {Tokens} tokens."));
        terminal.Print(FormattableString.Invariant($"It wrote {Speed:f0} tokens per second with {atOnce} at a time, including prompt processing."));
    }

    /// <summary>With every reply.</summary>
    public string AsJson() => JsonSerializer.Serialize(
        new
        {
            Right = others.Append(mesh).Select(one => new { one.Name, Domains = _columns.Select(column => new { column.Name, Percent = Share(one, column.Numbers) }) }),
            Lead = rivals.Select(one => new { one.Name, Domains = _columns.Select(column => new { column.Name, Points = Lead(one, column.Numbers) }) }),
            Tokens,
            ExpertsAsked,
            MixedShare,
            TokensPerSecond = Speed,
            Questions = questions.Select((question, i) => new
            {
                question.Domain,
                question.Question,
                mesh.Replies[i].Leader,
                Replies = others.Prepend(mesh).Select(one => new { one.Name, one.Replies[i].Text, IsRight = one.Right[i] }),
            }),
        },
        Json);

    private Table Table(string corner, IEnumerable<Contender> rows, Func<Contender, int[], Eval.Estimate> estimate)
    {
        var table = Consoles.Table(corner, _columns.Select(column => $"{Plain.Of(column.Name)} ({column.Numbers.Length})"));
        foreach (var row in rows)
            table.AddRow([Plain.Markup(row.Name), .. _columns.Select(column => Cell(estimate(row, column.Numbers)))]);
        return table;

        static string Cell(Eval.Estimate value) => Markup.Escape(FormattableString.Invariant($"{value.Value:0} [{value.Low:0}, {value.High:0}]").Replace("-0", "0"));
    }

    private static Eval.Estimate Share(Contender one, int[] numbers)
    {
        var share = (double)numbers.Count(i => one.Right[i]) / numbers.Length;
        var interval = Interval.OfShare(share, numbers.Length);
        return new(100 * share, 100 * Math.Max(0, interval.Low), 100 * Math.Min(1, interval.High));
    }

    private Eval.Estimate Lead(Contender rival, int[] numbers)
    {
        var (won, lost) = (numbers.Count(i => mesh.Right[i] && !rival.Right[i]), numbers.Count(i => !mesh.Right[i] && rival.Right[i]));
        var interval = Interval.OfPairs(won, lost, numbers.Length);
        return new(100.0 * (won - lost) / numbers.Length, 100 * Math.Max(-1, interval.Low), 100 * Math.Min(1, interval.High));
    }
}
