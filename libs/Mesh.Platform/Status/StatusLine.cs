using System.Text.Json;
using System.Text.Json.Serialization;

namespace Mesh.Platform.Status;

/// <summary>
/// A change of state that the router prints for the AppHost that started it. AppHost reads that output anyway, so it needs no API key and polls no route.
/// A report is a line for each expert that changed, then one for the mesh.
/// </summary>
/// <param name="Expert">Null in the line for the mesh.</param>
/// <param name="State">Of an expert: as in <c>GET /mesh/experts</c>, or downloading, waiting (for machines) or removed.
/// Of the mesh: ready, waiting, halted, or paused without its lease.</param>
public sealed record StatusLine(string? Expert, string State, string? Reason = null)
{
    /// <summary>The environment variable by which AppHost asks for these lines, and for the event's name after each warning.</summary>
    public const string Variable = "MESH_STATUS_LINES";

    private const string Prefix = "status: ";

    public static bool IsWanted { get; } = Environment.GetEnvironmentVariable(Variable) is not null;

    /// <summary>Of the download, or then of the loading.</summary>
    public int Percent { get; init; }

    /// <summary>What is downloaded, if that is not the expert's model.</summary>
    public string? Libraries { get; init; }

    /// <summary>The expert runs on a machine that joined, which may be away for any time.</summary>
    public bool IsRemote { get; init; }

    /// <summary>The GPUs that the expert computes on; null on the CPU, and while it is not loaded.</summary>
    public string? Gpu { get; init; }

    /// <summary>Why it has fewer layers on a GPU than expected.</summary>
    public string? DeviceReason { get; init; }

    /// <summary>Where its model does not answer as its owner may expect.</summary>
    public string? Note { get; init; }

    /// <summary>The mesh has no lease from governance and accepts no changes.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Which phase of the mesh lacks experts, and how many; null while none does.</summary>
    public string? Degraded { get; init; }

    /// <returns>Null for any other line.</returns>
    public static StatusLine? Parse(string line)
    {
        try
        {
            return line.StartsWith(Prefix, StringComparison.Ordinal) ? JsonSerializer.Deserialize(line.AsSpan(Prefix.Length), StatusJson.Default.StatusLine) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public override string ToString() => Prefix + JsonSerializer.Serialize(this, StatusJson.Default.StatusLine);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(StatusLine))]
internal sealed partial class StatusJson : JsonSerializerContext;
