using System.Globalization;
using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using static Mesh.Diagnosis.Causes.Words;

namespace Mesh.Diagnosis;

/// <summary>Names failures, missing machines and busy processors. Each was measured, so one request is enough.</summary>
internal static class Troubles
{
    private const int MaxOfKind = 6;

    /// <summary>The share of a processor from which other programs slow a model. One that is wholly on a GPU needs just one free core.</summary>
    private const double BusyShare = 0.6, BusyShareBesideGpu = 0.9;

    private const string Machines = "`mesh machines` shows who is connected.";

    public static List<Trouble> Find(IReadOnlyList<RequestRecord> records) =>
    [
        .. new[] { Failures(records), Takeovers(records), Absences(records), BusyProcessors(records), Alone(records) }
            .SelectMany(kind => kind.OrderByDescending(one => (one.Requests, one.Latest)).Take(MaxOfKind)),
    ];

    /// <summary>A refusal counts where the mesh lacked a model or room, and not where the request was at fault.</summary>
    private static bool HasFailed(RequestRecord record) =>
        record is { Outcome: RequestOutcome.Failed } or { Outcome: RequestOutcome.Refused, Error: ApiErrors.NoneReady or ApiErrors.ShuttingDown };

    private static IEnumerable<Trouble> Failures(IEnumerable<RequestRecord> records) =>
        from record in records.Where(HasFailed)
        let away = record.Absences?.Where(one => one.TakenOverBy is null && one.Name is not null).MinBy(one => one.Planned)
        let machine = away?.Name ?? record.Replicas.Select(work => work.HostName ?? work.Machine).FirstOrDefault(name => name is not "")
        group record by (record.Error, Machine: machine, IsAway: away is not null, IsPlanned: away is { Planned: true }) into same
        let key = same.Key
        select Failure([.. same], key.Error, key.Machine, key.IsAway, key.IsPlanned) with { Error = key.Error };

    /// <summary>A rest is no failure, but its owner should know whom it has turned away.</summary>
    private static Trouble Failure(List<RequestRecord> records, string? error, string? machine, bool isAway, bool isPlanned)
    {
        var (requests, code) = ($"{Count(records.Count, "request")} for {Listed(records.Select(one => Quoted(one.Model)))}", Quoted(error ?? "error"));
        var (kind, text, advice) = (machine is null ? null : Quoted(machine)) switch
        {
            { } name when isPlanned => (TroubleKind.Absence, $"{requests} got {code}, because {name} had stopped or was resting.",
                "That is no fault. To have the model at all times, put it on a second machine."),
            { } name when isAway => (TroubleKind.Failure, $"{requests} failed with {code}, because {name} was away.",
                $"Bring {name} back, or put the model on a second machine. {Machines}"),
            var name => (TroubleKind.Failure, $"{requests} failed with {code}{(name is null ? "" : $" on {name}")}.", error == ApiErrors.ShuttingDown
                ? "The router was stopping. Ask again."
                : "`mesh list` shows the state of each model, and `mesh doctor` checks this computer."),
        };
        return Of(kind, records, machine, text, advice);
    }

    private static IEnumerable<Trouble> Takeovers(IEnumerable<RequestRecord> records) =>
        from hit in Hits(records)
        where hit.Absence.TakenOverBy is not null
        group hit by (hit.Absence.Name, hit.Absence.Planned) into same
        let successors = Listed(same.Select(hit => Quoted(hit.Absence.TakenOverBy!)))
        let answers = same.ToList() is [{ Absence.AfterTokens: > 0 and var tokens }] ? $"1 answer after {Count(tokens, "token")}" : Count(same.Count(), "answer")
        select same.Key.Planned
            ? Of(TroubleKind.Takeover, same.Select(hit => hit.Record), same.Key.Name,
                $"{Subject(same.Key.Name)} stopped or began to rest, and handed over {answers} to {successors}.", "That was planned, and is no fault.")
            : Of(TroubleKind.Takeover, same.Select(hit => hit.Record), same.Key.Name,
                $"{Subject(same.Key.Name)} stopped answering, and {successors} took over {answers}.{Waited(same)}", Check(same.Key.Name));

    /// <summary>A failure names its machine itself.</summary>
    private static IEnumerable<Trouble> Absences(IEnumerable<RequestRecord> records) =>
        from hit in Hits(records.Where(record => !HasFailed(record)))
        where hit.Absence is { TakenOverBy: null, Planned: false }
        group hit by hit.Absence.Name into same
        select Of(TroubleKind.Absence, same.Select(hit => hit.Record), same.Key,
            $"{Subject(same.Key)} was away during {Count(same.Count(), "request")}.{Waited(same)}", Check(same.Key));

    private static IEnumerable<Trouble> BusyProcessors(IEnumerable<RequestRecord> records) =>
        from record in records
        from work in record.Replicas.Where(IsStarved).DistinctBy(work => work.HostName ?? work.Machine)
        group (Record: record, Share: work.OthersShare!.Value) by work.HostName ?? work.Machine into same
        let seconds = same.Sum(one => one.Record.WriteSeconds - (one.Record.Absences?.Sum(absence => absence.WriteSeconds) ?? 0))
        let tokens = same.Sum(one => (long)one.Record.CompletionTokens)
        select Of(TroubleKind.BusyProcessor, same.Select(one => one.Record), same.Key,
            $"Other programs used {Number(100 * same.Average(one => one.Share))} % of the processor of {Quoted(same.Key)} during {Count(same.Count(), "request")}."
            + (seconds > 0 && tokens > 1 ? $" It wrote {Decimal(tokens / seconds)} tokens/s meanwhile." : ""),
            $"Close the programs that keep {Quoted(same.Key)} busy, or put the model on another machine.");

    private static bool IsStarved(ReplicaWork work) =>
        work.OthersShare >= (work.Gpu is { CacheInRam: false } gpu && gpu.GpuLayers >= gpu.Layers ? BusyShareBesideGpu : BusyShare);

    /// <summary>Those that a machine took over are named already.</summary>
    private static IEnumerable<Trouble> Alone(IEnumerable<RequestRecord> records) =>
        from record in records
        where record.Alone && record.Absences?.Any(one => one is { Name: null, TakenOverBy: not null }) != true
        group record by record.Key ?? "" into same
        select Of(TroubleKind.Alone, same, same.Key,
            $"{Quoted(same.Key)} could not reach the home, and served {Count(same.Count(), "request")} alone.",
            "Alone, a machine has only its own models, and no memories. If the home was on, check the network.");

    private static IEnumerable<(RequestRecord Record, Absence Absence)> Hits(IEnumerable<RequestRecord> records) =>
        records.SelectMany(record => record.Absences ?? [], (record, absence) => (record, absence));

    private static Trouble Of(TroubleKind kind, IEnumerable<RequestRecord> records, string? machine, string text, string advice) =>
        new(kind, text, advice, records.Count(), records.Max(record => record.Number)) { Machine = machine };

    private static string Subject(string? machine) => machine is null ? "The home" : Quoted(machine);

    private static string Check(string? machine) =>
        $"Check whether {(machine is null ? "the home" : Quoted(machine))} slept, froze, or lost its power or network. {Machines}";

    private static string Waited(IEnumerable<(RequestRecord Record, Absence Absence)> hits) =>
        hits.Sum(hit => hit.Absence.Seconds) is >= 0.05 and var seconds ? $" Waiting for it took {Decimal(seconds)} s." : "";

    private static string Decimal(double value) => value.ToString(value < 10 ? "0.0" : "N0", CultureInfo.InvariantCulture);
}
