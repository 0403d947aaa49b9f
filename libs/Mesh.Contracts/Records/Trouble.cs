using System.Text.Json.Serialization;

namespace Mesh.Contracts.Records;

/// <summary>Something that went wrong, and that no change of the mesh's layout would cure.</summary>
/// <param name="Text">What happened, in sentences with the numbers.</param>
/// <param name="Advice">What a person can do, in sentences.</param>
/// <param name="Requests">Those that it hit.</param>
/// <param name="Latest">The <see cref="RequestRecord.Number"/> of the newest of them.</param>
public sealed record Trouble(TroubleKind Kind, string Text, string Advice, int Requests, long Latest)
{
    /// <summary>What people call the machine. Null: none is known, or it is the home.</summary>
    public string? Machine { get; init; }

    /// <summary>The code of a failure.</summary>
    public string? Error { get; init; }
}

[JsonConverter(typeof(RecordEnum<TroubleKind>))]
public enum TroubleKind
{
    Failure,

    /// <summary>Another machine went on with an answer.</summary>
    Takeover,

    /// <summary>A machine was away, and none took its place.</summary>
    Absence,

    /// <summary>Other programs used most of a machine's processor.</summary>
    BusyProcessor,

    /// <summary>A machine answered without its home.</summary>
    Alone,
}
