using System.CommandLine;
using System.Globalization;
using Mesh.Contracts.Records;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Requests;

/// <summary>What <c>mesh requests</c> and <c>mesh why</c> say in the same way.</summary>
internal static class RecordWords
{
    private const int MaxAbsences = 2;

    private static readonly TimeSpan Longest = TimeSpan.FromDays(3650);

    public static Option<TimeSpan?> Since(string description) => new("--since") { Description = description, CustomParser = Durations.Parse };

    /// <summary>The time so long ago, for a query.</summary>
    public static string? Ago(TimeSpan? time, Terminal terminal) => (terminal.Clock.GetUtcNow() - (time > Longest ? Longest : time))?.ToString("O");

    public static string Query(params (string Name, string? Value)[] fields) =>
        string.Join('&', fields.Where(field => field.Value is not null).Select(field => $"{field.Name}={Uri.EscapeDataString(field.Value!)}"));

    public static string Time(double seconds) => seconds >= 10 ? Durations.Text(TimeSpan.FromSeconds(seconds))
        : seconds >= 1 ? FormattableString.Invariant($"{seconds:0.0} s") : $"{seconds * 1000:0} ms";

    public static string Number(long value) => value.ToString("N0", CultureInfo.InvariantCulture);

    public static string Count(long count, string thing) => $"{Number(count)} {thing}{(count == 1 ? "" : "s")}";

    public static string When(DateTimeOffset at, Terminal terminal) => TimeZoneInfo.ConvertTime(at, terminal.Clock.LocalTimeZone) is var local
        && local.Date == terminal.Clock.GetLocalNow().Date
            ? local.ToString("HH:mm:ss", CultureInfo.InvariantCulture)
            : local.ToString("MMM d HH:mm", CultureInfo.InvariantCulture);

    /// <summary>Each part of its time, without the waits for machines that were away. Those are <c>Away</c>.</summary>
    public static (double Away, double Load, double Queue, double Read, double Write) PhasesOf(RequestRecord record)
    {
        var all = record.Absences ?? [];
        return (all.Sum(one => one.Seconds), Rest(record.LoadSeconds, one => one.LoadSeconds), record.QueueSeconds,
            Rest(record.ReadSeconds, one => one.ReadSeconds), Rest(record.WriteSeconds, one => one.WriteSeconds));

        double Rest(double seconds, Func<Absence, double> part) => Math.Max(0, seconds - all.Sum(part));
    }

    public static string NameOf(Absence absence) => absence.Name is { } name ? $"'{name}'" : "the home";

    /// <summary>Without those that were away and wrote nothing.</summary>
    public static string MachinesOf(RequestRecord record) => record.Replicas
        .Where(work => work.Tokens > 0 || record.Absences?.Any(one => one.Machine == work.Machine) != true)
        .SelectMany(work => (work.Stages?.Select(stage => stage.Machine) ?? [work.Machine])
            .Select(name => name == work.Machine ? work.HostName ?? name : name))
        .Distinct().ToArray() switch
    {
        [] => "-",
        [var only] => only,
        var all => $"{all[0]} +{all.Length - 1}",
    };

    /// <summary>How it ended, unless it just finished, which machines it missed, and why the cache missed.</summary>
    public static string Note(RequestRecord record) => string.Join(", ", ((string?[])
        [Outcome(record), .. (record.Absences ?? []).Take(MaxAbsences).Select(Note), record.Alone ? "given alone" : null, Miss(record.CacheMiss)]).OfType<string>());

    private static string Note(Absence absence) => absence switch
    {
        { TakenOverBy: not null } => $"{(absence.Planned ? "handed over by" : "taken over from")} {NameOf(absence)}",
        _ => $"{NameOf(absence)} {(absence.Planned ? "stopped or rested" : "was away")}",
    };

    private static string? Outcome(RequestRecord record) => record.Outcome switch
    {
        RequestOutcome.Length => "token limit",
        RequestOutcome.Abandoned when record.Error == RunningRequest.CancelledCode => "cancelled by an admin",
        RequestOutcome.Abandoned => "client left",
        RequestOutcome.Refused => $"refused {record.Error}".Trim(),
        RequestOutcome.Failed => $"failed {record.Error}".Trim(),
        _ => null,
    };

    private static string? Miss(CacheMiss? miss) => miss?.Reason switch
    {
        MissReason.New => "new prompt",
        MissReason.StartChanged => "start changed",
        MissReason.Unloaded => "cache unloaded",
        MissReason.Evicted => "cache evicted",
        MissReason.OtherMachine => "cache on another machine",
        MissReason.NoCache => "no cache",
        MissReason.Off => "cache off",
        _ => null,
    };
}
