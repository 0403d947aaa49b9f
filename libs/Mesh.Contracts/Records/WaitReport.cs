using System.Text.Json;
using System.Text.Json.Serialization;

namespace Mesh.Contracts.Records;

/// <summary><c>GET /mesh/why</c>. Its texts hold names of models, machines and keys, which are data from outside.</summary>
/// <param name="Requests">Those that were looked at.</param>
/// <param name="Seconds">Of those requests together.</param>
/// <param name="Causes">The most time lost first. Empty for a healthy mesh.</param>
public sealed record WaitReport(DateTimeOffset Since, DateTimeOffset Until, int Requests, double Seconds, IReadOnlyList<WaitCause> Causes)
{
    /// <summary>Set where one request was asked about.</summary>
    public RequestRecord? Request { get; init; }

    /// <summary>Failures, missing machines and busy processors. Empty for a healthy mesh.</summary>
    public IReadOnlyList<Trouble> Troubles { get; init => field = value ?? []; } = [];
}

/// <param name="Id">Letters, digits and '-'. The same cause of the same models has the same id in every report.</param>
/// <param name="Text">What happened, in sentences with the numbers.</param>
/// <param name="Requests">Those that lost time.</param>
/// <param name="Latest">The <see cref="RequestRecord.Number"/> of the newest of them.</param>
public sealed record WaitCause(string Id, CauseKind Kind, string Text, double LostSeconds, int Requests, long Latest, Cure Cure);

[JsonConverter(typeof(RecordEnum<CauseKind>))]
public enum CauseKind { Eviction, KeepAlive, ChangingPrompt, LostCache, Queue, LeftGpu, SlowLink, UselessMix, Thinking, Budget }

/// <param name="Text">What to do, in sentences.</param>
public sealed record Cure(string Text)
{
    /// <summary>Later requests have not lost this time, and no further change would help.</summary>
    public bool Done { get; init; }

    /// <summary>What people read before its text.</summary>
    [JsonIgnore]
    public string Lead => Done ? "It has stopped. If it comes back" : "Cure";

    /// <summary>Null where only a person can do it, or where no change helped in the replay.</summary>
    public TriedChange? Change { get; init; }
}

/// <summary>A change that saved time when the records were replayed with it.</summary>
/// <param name="Operation">As governance writes it.</param>
/// <param name="Command">The <c>mesh</c> command that proposes it.</param>
/// <param name="Machines">All whose work it changes.</param>
/// <param name="Models">The <see cref="RequestRecord.Model"/> of all requests that it may speed up or slow down.</param>
public sealed record TriedChange(
    JsonElement Operation, string Command, IReadOnlyList<string> Machines, IReadOnlyList<string> Models, ReplayGain Replay);

/// <summary>Mean seconds of a request in the replay, without and with a change.</summary>
/// <param name="Low">With <paramref name="High"/>, the 95 % interval of the difference.</param>
public sealed record ReplayGain(int Requests, double Before, double After, double Low, double High);
