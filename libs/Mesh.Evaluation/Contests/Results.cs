using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Serving.Grading;
using Mesh.Statistics;

namespace Mesh.Evaluation.Contests;

/// <summary>What a <see cref="Contest"/> found, in percent with 95 % intervals. Each row counts the questions that it was asked.</summary>
/// <param name="took">For all answers of the mesh.</param>
public sealed class Results(LabelledQuestion[] questions, Contender mesh, IReadOnlyList<Contender> experts, TimeSpan took)
{
    private const string All = "all";

    public static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseLower) },
    };

    private readonly (string Name, int[] Numbers)[] _columns =
    [
        .. mesh.Answered.Where(i => questions[i].Domain.Length > 0).GroupBy(i => questions[i].Domain).Select(domain => (domain.Key, domain.ToArray())),
        (All, mesh.Answered),
    ];

    /// <summary>Experts' best of several tries.</summary>
    public IReadOnlyList<Contender> Tries { get; init; } = [];

    /// <inheritdoc cref="ContestRules.Mixes"/>
    public IReadOnlyList<Contender> Mixes { get; init; } = [];

    public Recommendation? Recommendation { get; init; }

    /// <summary>For each question: it has several parts, and the mesh got each right when it was asked alone.</summary>
    public bool[] IsRightInParts { get; init; } = new bool[questions.Length];

    public Verdict Verdict => Verdict.Of(mesh, experts, ExpertsAsked);

    private Contender[] Rivals => [.. experts, .. Tries, .. Mixes];

    private int Tokens => Math.Max(1, mesh.Tokens);

    private double MixedShare => (double)mesh.Replies.Sum(reply => reply?.Mixed ?? 0) / Tokens;

    private double ExpertsAsked => (double)mesh.Replies.Sum(reply => reply?.Asked ?? 0) / Tokens;

    private double Speed => Tokens / Math.Max(took.TotalSeconds, 1e-3);

    /// <summary>Null where no question had parts.</summary>
    private PartCounts? Parts
    {
        get
        {
            var (several, best) = (mesh.Answered.Where(i => questions[i].Parts.Length > 1).ToArray(), Contender.BestOf(experts));
            var able = several.Where(i => IsRightInParts[i]).ToArray();
            return several.Length == 0 ? null : new(several.Length, able.Length, able.Count(i => mesh.Right[i]), best?.Name, best is null ? null : able.Count(i => best.Right[i]));
        }
    }

    /// <summary>Each domain, and then all together.</summary>
    public IEnumerable<(string Name, int Questions)> Columns => _columns.Select(column => (column.Name, column.Numbers.Length));

    /// <summary>The right answers of each contender. A column in which it was not asked is null.</summary>
    public (string Name, Estimate?[] Columns)[] Shares => Rows([.. Rivals, mesh], Share);

    /// <summary>The mesh's lead over each other contender, in the form of <see cref="Shares"/>. None if no expert was asked alone.</summary>
    public (string Name, Estimate?[] Columns)[] Leads => experts.Count > 0 ? Rows(Rivals, Lead) : [];

    /// <summary>The cost, the verdict and the recommendation, in sentences.</summary>
    public IEnumerable<string> Summary(int atOnce)
    {
        yield return FormattableString.Invariant(
            $"The mesh asked {ExpertsAsked:f2} experts per token, and more than one for {100 * MixedShare:f1} % of {Tokens} tokens.");
        yield return FormattableString.Invariant($"It wrote {Speed:f0} tokens per second with {atOnce} at a time, including prompt processing.");
        if (Parts is { } parts)
            yield return $"It got all parts right in {parts.AllRight} of {parts.EachRightAlone} questions whose parts are each right alone"
                + (parts.BestExpert is { } best ? $"; {best} did in {parts.BestExpertAllRight}." : ".");
        foreach (var note in LeftOut())
            yield return note;
        // No number of questions would tell a model from itself.
        yield return Recommendation?.Voters is [var only] && mesh.Replies.All(reply => reply?.Writers.SequenceEqual([only]) != false)
            ? $"The mesh is {only} alone. Their replies differ only by rounding in batches."
            : Verdict.Text;
        if (Recommendation is not null)
            yield return Recommendation.Text + (Recommendation.Command is null ? "" : " To apply it:");
        if (Recommendation?.Command is { } command)
            yield return command;
    }

    /// <summary>With every reply.</summary>
    public string AsJson() => JsonSerializer.Serialize(
        new
        {
            Right = Rivals.Append(mesh).Select(one => new
            {
                one.Name,
                Answered = one.Answered.Length,
                Domains = ColumnsOf(one).Where(column => column.Numbers.Length > 0).Select(column => new { column.Name, Percent = Share(one, column.Numbers) }),
            }),
            Lead = Rivals.Select(one => new
            {
                one.Name,
                Domains = ColumnsOf(one).Where(column => column.Numbers.Length > 0).Select(column => new { column.Name, Points = Lead(one, column.Numbers) }),
            }),
            Tokens,
            ExpertsAsked,
            MixedShare,
            TokensPerSecond = Speed,
            Parts,
            LeftOut = LeftOut(),
            Verdict,
            Recommendation,
            Questions = mesh.Answered.Select(i => new
            {
                Domain = questions[i].Domain is "" ? null : questions[i].Domain,
                questions[i].Question,
                mesh.Replies[i]!.Leader,
                EachRightAlone = questions[i].Parts.Length > 1 ? IsRightInParts[i] : (bool?)null,
                Replies = Rivals.Prepend(mesh).Where(one => one.Replies[i] is not null)
                    .Select(one => new { one.Name, one.Replies[i]!.Text, IsRight = one.Right[i], one.Replies[i]!.IsCut }),
            }),
        },
        Json);

    public static string TimeRanOut(int asked, int questions) =>
        $"The time ran out after {asked} of {questions} questions, taken in random order. --time allows more, and --full asks all.";

    private IEnumerable<string> LeftOut()
    {
        var asked = mesh.Answered.Length;
        if (asked < questions.Length)
            yield return TimeRanOut(asked, questions.Length);
        if (experts.Concat(Mixes).Where(one => one.Answered.Length < asked).Select(one => $"{one.Name} after {one.Answered.Length}").ToArray() is { Length: > 0 } dropped)
            yield return $"Experts that were clearly behind the mesh, and not the best, got fewer questions: stopped {string.Join(", ", dropped)}.";
    }

    private IEnumerable<(string Name, int[] Numbers)> ColumnsOf(Contender one) =>
        _columns.Select(column => (column.Name, column.Numbers.Where(i => one.Replies[i] is not null).ToArray()));

    private (string, Estimate?[])[] Rows(IEnumerable<Contender> rows, Func<Contender, int[], Estimate> estimate) =>
    [
        .. rows.Select(row => (
            row.Answered.Length < mesh.Answered.Length ? $"{row.Name} (only {row.Answered.Length})" : row.Name,
            ColumnsOf(row).Select(column => column.Numbers.Length == 0 ? (Estimate?)null : estimate(row, column.Numbers)).ToArray())),
    ];

    private static Estimate Share(Contender one, int[] numbers)
    {
        var share = (double)numbers.Count(i => one.Right[i]) / numbers.Length;
        var interval = Interval.OfShare(share, numbers.Length);
        return new(100 * share, 100 * Math.Max(0, interval.Low), 100 * Math.Min(1, interval.High));
    }

    private Estimate Lead(Contender rival, int[] numbers) => mesh.LeadOver(rival, numbers).Points;

    /// <param name="Questions">With several parts.</param>
    /// <param name="EachRightAlone">Those of them whose parts the mesh got right one by one. The other counts are of these.</param>
    private sealed record PartCounts(int Questions, int EachRightAlone, int AllRight, string? BestExpert, int? BestExpertAllRight);
}
