using Mesh.Platform.Labs;
using Mesh.Swarm.Growth;

namespace Mesh.Simulation.Reports;

/// <summary>The tables of <c>mesh simulate swarm</c>. Prefixes are decimal, and figures have three digits.</summary>
internal static class SwarmTables
{
    private const double Hour = 3600, Day = 24 * Hour, Year = 365.25 * Day;

    private static readonly string[] Prefixes = ["f", "p", "n", "µ", "m", "", "k", "M", "G", "T", "P", "E"];
    private static readonly int[] Powers = [2, 5, 9, 12, 15];

    public static void Write(ILabReport report, IReadOnlyList<SwarmCosts> costs, LifeRun run)
    {
        Write(report, "learners", costs, c => $"{c.Agents:N0}",
        [
            .. Rows("question", c => c.Question), ("question: multiply-adds", c => Number(c.QuestionOperations)),
            .. Rows("example", c => c.Lesson), ("example: multiply-adds", c => Number(c.LessonOperations)),
            ("broker per example: written", c => Si(c.Report.BytesWritten, "B")), ("broker per example: CPU", c => Time(c.Report.Time.TotalSeconds)),
            .. Rows("division", c => c.Division),
            ("changed vote: calls", c => $"{c.ChangedVote.Calls:N0}"), ("forgetting: calls", c => $"{c.Forgetting.Calls:N0}"),
            ("broker's restart: read", c => Si(c.Restart.BytesRead, "B")), ("broker's restart: CPU", c => Time(c.Restart.Time.TotalSeconds)),
            ("stored in all", c => Si(c.StoredBytes, "B")), ($"hosts of {Si(SwarmCosts.HostBytes, "B")}", c => $"{c.Hosts}"),
        ]);
        var last = run.Points[^1];
        Write(report, "questions", new[] { run.Points[0], run.Full ?? last, last }.Distinct().ToList(), p => $"{p.Questions:N0}",
        [
            ("living", p => $"{p.Census.Living}"), ("divisions", p => $"{p.Census.Divisions}"), ("displaced by a child", p => $"{p.Census.Displaced}"),
            ("died of disuse", p => $"{p.Census.Disused}"), ("highest generation", p => $"{p.Census.Generation}"), ("CPU", p => Time(p.Time.TotalSeconds)),
        ]);
        if (run.GenerationTime is { } time)
            report.Print($"A generation of the full swarm is {run.QuestionsPerGeneration:N0} questions and takes {Time(time.TotalSeconds)} of CPU time.");
        Write(report, "learners, extrapolated", Powers.Select(power => new Blueprint(Math.Pow(10, power), costs[^1])).ToList(), b => Number(b.Agents),
        [
            ("storage", b => Si(b.Bytes, "B")), ("storage as built", b => Si(b.BuiltBytes, "B")), ("power", b => Si(b.Watts, "W")), ("power at 45 nm", b => Si(b.ChipWatts, "W")),
            ("a question at 1 MHz", _ => Time(Blueprint.SecondsPerQuestion)), ("the same as built", b => Time(b.BuiltSecondsPerQuestion)),
            ("doublings", b => Number(b.Doublings)), ("questions to get there", b => Number(b.QuestionsToGrow)),
            ("questions for a generation", b => Number(b.QuestionsPerGeneration)),
            ("a generation takes", b => Time(b.SecondsPerGeneration)), ("a learner is asked every", b => Time(b.IdleSeconds)),
            ("broker's state", b => Si(b.BrokerBytes, "B")), ("broker's CPU for a generation", b => Time(b.BrokerSecondsPerGeneration)),
        ]);
        report.Print(
            $"The extrapolation assumes {Number(Blueprint.BitsPerParameter)} bits for a parameter and {Si(Blueprint.JoulesPerOperation, "J")} for a multiply-add.");
        report.Print($"Its times assume {Blueprint.QuestionsPerSecond:N0} questions a second.");
    }

    internal static string Si(double value, string unit)
    {
        value = Rounded(value);
        var thousands = value == 0 ? 0 : Math.Clamp((int)Math.Floor(Math.Log10(value) / 3), -5, 6);
        return $"{value / Math.Pow(1000, thousands):0.##} {Prefixes[thousands + 5]}{unit}";
    }

    internal static string Time(double seconds) => seconds switch
    {
        < Hour => seconds < 1 ? Si(seconds, "s") : $"{Number(seconds)} s",
        < 2 * Day => $"{Number(seconds / Hour)} hours",
        < Year => $"{Number(seconds / Day)} days",
        _ => $"{Number(seconds / Year)} years",
    };

    private static string Number(double value) => value < 1e8 ? $"{Rounded(value):#,0.###}" : $"{value:0.##e0}";

    private static double Rounded(double value) => double.Parse($"{value:e2}");

    private static (string, Func<SwarmCosts, string>)[] Rows(string name, Func<SwarmCosts, Cost> cost) =>
    [
        ($"{name}: calls", c => Number(cost(c).Calls)), ($"{name}: sent", c => Si(cost(c).BytesSent, "B")), ($"{name}: read", c => Si(cost(c).BytesRead, "B")),
        ($"{name}: written", c => Si(cost(c).BytesWritten, "B")), ($"{name}: CPU", c => Time(cost(c).Time.TotalSeconds)),
    ];

    private static void Write<T>(
        ILabReport report, string corner, IReadOnlyList<T> columns, Func<T, string> head, (string Name, Func<T, string> Cell)[] rows) =>
        report.Table([corner, .. columns.Select(head)], rows.Select(string[] (row) => [row.Name, .. columns.Select(row.Cell)]));
}
