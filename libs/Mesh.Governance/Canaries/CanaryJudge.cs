using System.Globalization;
using Mesh.Statistics;

namespace Mesh.Governance.Canaries;

public enum Verdict
{
    /// <summary>Too little was measured.</summary>
    Wait,
    Pass,
    Fail,
}

/// <param name="Reason">The gate that failed with its interval, or what was compared, for people.</param>
public sealed record Judgement(Verdict Verdict, string Reason);

/// <summary>
/// The health gates of a canary: the candidate fails a gate when it is worse than the control beyond chance (one-sided, z = 2.33, 1 % each) and beyond what people would notice.
/// Rates by Newcombe's interval of Wilson scores (Newcombe 1998, method 10), means by Welch's, the p99 by order statistics.
/// Log probabilities differ far more between questions than between sides, so Student's paired test takes over from Welch's once both sides have answered the same questions.
/// </summary>
public static class CanaryJudge
{
    /// <summary>Two-sided; a gate looks at one end only.</summary>
    private const double Confidence = 0.98;
    private static readonly double Z = Critical.Z(Confidence);

    /// <summary>It is looked at after every session, and the first few may be anybody's: their mean says nothing of a side yet. Feedback is rare, and meant.</summary>
    private const int LeastForMeans = 8;

    /// <summary>Characters of a worker's words that go into the ledger.</summary>
    private const int MostRefusal = 1000;

    private const double ErrorMargin = 0.01;      // a share of the sessions
    private const double LatencyMargin = 1.25;    // a ratio
    private const double LogMargin = 0.05;        // nats a token
    private const double FeedbackMargin = 0.1;    // of -1 to 1

    /// <summary>
    /// In nats a token, for pairs. They find the smallest difference, and a mixture of more experts is less sure of its own tokens without being worse.
    /// </summary>
    private const double PairedOwnMargin = 0.25;

    /// <param name="sessions">Least sessions on either side that gave an answer.</param>
    /// <param name="isLast">Whether there is no more time: then too little is a fail.</param>
    /// <param name="mayBeSlower">The time of tokens is told, but fails nothing.</param>
    public static Judgement Judge(CanaryReport? report, int sessions, bool isLast, bool mayBeSlower = false)
    {
        if (report?.Refusal is { } refusal)
            return new(Verdict.Fail, refusal.Length <= MostRefusal ? refusal : refusal[..MostRefusal]);
        if (report?.Check is { } check)
            return check.HasPassed ? new(Verdict.Pass, check.Text) : isLast ? new(Verdict.Fail, $"The canary timed out. {check.Text}") : new(Verdict.Wait, check.Text);
        var (control, candidate) = (report?.Control ?? ArmReport.Empty, report?.Candidate ?? ArmReport.Empty);
        var pairs = report?.Pairs ?? new(default, default);
        // Pairs give way to users, so on a busy mesh they come after the sessions.
        var awaitsPairs = pairs.Waiting > 0 && pairs.Own.Count < sessions && !isLast;
        // A candidate that breaks is not kept until enough of it is broken.
        if (Worse(control, candidate, pairs, Math.Min(sessions, LeastForMeans), mayBeSlower, awaitsPairs) is { } fault)
            return new(Verdict.Fail, fault);
        // Sessions without a token of their own say nothing of the answers, however many they are.
        if (control.Own.Count >= sessions && candidate.Own.Count >= sessions)
            return awaitsPairs
                ? new(Verdict.Wait, Text($"both sides have answered {pairs.Own.Count} of the same questions; {pairs.Waiting} more are waiting"))
                : new(Verdict.Pass, Summary(control, candidate) + Summary(pairs));
        var seen = Text($"{candidate.Own.Count} sessions of the candidate and {control.Own.Count} of the control have answered; {sessions} of each are needed");
        return isLast ? new(Verdict.Fail, $"The canary timed out with too little traffic: {seen}.") : new(Verdict.Wait, seen);
    }

    /// <param name="least">Sessions that a mean is judged by.</param>
    /// <param name="awaitsPairs">A drop that pairs would allow is no fault yet. Otherwise a busy mesh would judge more strictly than an idle one.</param>
    private static string? Worse(ArmReport control, ArmReport candidate, PairReport pairs, int least, bool mayBeSlower, bool awaitsPairs)
    {
        if (Rise(control.Errors, control.Sessions, candidate.Errors, candidate.Sessions) is > ErrorMargin and var errors)
            return Text($"error rate: {candidate.Errors} of {candidate.Sessions} sessions failed, against {control.Errors} of {control.Sessions} in the control; ")
                + Text($"at least {100 * errors:0.0} points more");
        if (!mayBeSlower && Slower(control, candidate) is { } latency)
            return latency;
        var ownMargin = awaitsPairs ? PairedOwnMargin : LogMargin;
        return LessLikely("log probability of its own tokens", control.Own, candidate.Own, pairs.Own, ownMargin, PairedOwnMargin, least)
            ?? LessLikely("log probability of the prompts' tokens", control.Prompt, candidate.Prompt, pairs.Prompt, LogMargin, LogMargin, least)
            ?? Lower("feedback", control.Feedback, candidate.Feedback, FeedbackMargin, "", least: 2);
    }

    /// <summary>The least by which the second rate is above the first, by the lower end of the interval of their difference.</summary>
    internal static double Rise(long errors, long n, long moreErrors, long m)
    {
        if (n == 0 || m == 0)
            return 0;
        var (p, q) = ((double)errors / n, (double)moreErrors / m);
        var (upper, lower) = (Interval.OfShare(p, n, Confidence).High, Interval.OfShare(q, m, Confidence).Low);
        return q - p - Math.Sqrt((q - lower) * (q - lower) + (upper - p) * (upper - p));
    }

    private static string? Slower(ArmReport control, ArmReport candidate)
    {
        if (control.Latencies.Sum() < 100 || candidate.Latencies.Sum() < 100)
            return null;
        // The lower end of the candidate's p99 against the upper end of the control's.
        var (low, high) = (P99(candidate, -1), P99(control, 1));
        return low > high * LatencyMargin
            ? Text($"p99 token latency: at least {low:0.#} ms, against at most {high:0.#} ms in the control")
            : null;
    }

    /// <summary>
    /// An end of the p99's interval. Tokens of one session are slow together, when the machine was busy with something else, so that sessions are counted:
    /// how many of them may be slow by chance where one in a hundred is, by the quantile of Poisson's distribution (Cornish and Fisher 1938).
    /// </summary>
    /// <param name="side">-1 the lower end, 1 the upper one, 0 the p99 itself.</param>
    private static double P99(ArmReport arm, int side)
    {
        var (count, sessions) = (arm.Latencies.Sum(), Math.Max(1, arm.Sessions));
        var slow = 0.01 * sessions;
        if (side != 0)
            slow += (Z * Z - 1) / 6 - side * Z * Math.Sqrt(slow);
        var rank = Math.Ceiling(count * (1 - slow / sessions));
        return LatencyBuckets.At(arm.Latencies, Math.Max(1, Math.Min((long)rank, count)));
    }

    /// <summary>Only one of the two tests counts at a time, or their false alarms would add up.</summary>
    private static string? LessLikely(string name, Moments control, Moments candidate, Moments differences, double margin, double pairedMargin, int least)
    {
        if (differences.Count < LeastForMeans)
            return Lower(name, control, candidate, margin, "nats", least);
        var drop = -differences.Mean - Critical.T(differences.Count - 1, Confidence) * Math.Sqrt(differences.Variance / differences.Count);
        return drop > pairedMargin ? Text($"{name}: {-differences.Mean:0.###} nats lower on the same {differences.Count} questions, at least {drop:0.###}") : null;
    }

    private static string? Lower(string name, Moments control, Moments candidate, double margin, string unit, int least)
    {
        if (control.Count < Math.Max(2, least) || candidate.Count < Math.Max(2, least))
            return null;
        var drop = Welch.Of(new(control.Count, control.Mean, control.Variance), new(candidate.Count, candidate.Mean, candidate.Variance), Confidence).Low;
        return drop > margin ? Text($"{name}: mean {candidate.Mean:0.###} against {control.Mean:0.###}, at least {drop:0.###} {unit} lower").TrimEnd() : null;
    }

    private static string Summary(ArmReport control, ArmReport candidate) =>
        Text($"{candidate.Sessions} sessions against {control.Sessions}: errors {candidate.Errors} against {control.Errors}, ")
        + Text($"p99 token latency {P99(candidate, 0):0.#} against {P99(control, 0):0.#} ms, own tokens {candidate.Own.Mean:0.###} against {control.Own.Mean:0.###} nats");

    private static string Summary(PairReport pairs) =>
        pairs.Own.Count < LeastForMeans ? "" : Text($"; on the same {pairs.Own.Count} questions they differ by {pairs.Own.Mean:+0.###;-0.###;0} nats");

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
