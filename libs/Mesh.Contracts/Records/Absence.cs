using System.Text.Json.Serialization;

namespace Mesh.Contracts.Records;

/// <summary>A machine that a request needed, and that did not go on with it. Its times are parts of the record's times of the same names.</summary>
/// <param name="Machine">As in <see cref="ReplicaWork"/>. Empty for the home of a machine that answered alone.</param>
public sealed record Absence(string Machine)
{
    /// <inheritdoc cref="ReplicaWork.HostName"/>
    public string? HostName { get; init; }

    /// <summary>It stopped or began to rest, and said so before. That is no fault.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Planned { get; init; }

    /// <summary>What people call the machine that went on in its place. Null: none did.</summary>
    public string? TakenOverBy { get; init; }

    /// <summary>Tokens of the answer that were written before.</summary>
    public int AfterTokens { get; init; }

    public double LoadSeconds { get; init; }

    public double ReadSeconds { get; init; }

    public double WriteSeconds { get; init; }

    /// <summary>How long the request waited for it.</summary>
    [JsonIgnore]
    public double Seconds => LoadSeconds + ReadSeconds + WriteSeconds;

    /// <summary>What people call it. Null for the home.</summary>
    [JsonIgnore]
    public string? Name => Machine is "" ? null : HostName ?? Machine;
}

/// <summary><c>POST /mesh/requests/alone</c>: the records of answers that a machine gave without its home.</summary>
public sealed record AloneRecords(IReadOnlyList<RequestRecord> Requests)
{
    public const string Path = "/mesh/requests/alone";
    public const int MaxCount = 100;
}
