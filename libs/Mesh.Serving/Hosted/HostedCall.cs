using System.Text.Json;
using Mesh.Contracts.Requests;

namespace Mesh.Serving.Hosted;

public enum CallStatus
{
    /// <summary>It needs the user's approval, which a later request brings.</summary>
    Waiting,
    Running,
    Completed,
    Failed,
    Denied,
}

/// <summary>A call of a tool that the mesh runs itself.</summary>
/// <param name="Round">The model's turn that made it, from 1. It is 0 for a call of an earlier request.</param>
/// <param name="Name">As the model calls it.</param>
/// <param name="Arguments">JSON, as the model wrote it.</param>
public sealed record HostedCall(string Id, int Round, string Name, string Arguments)
{
    /// <summary>What the model reads of a call that its user has refused.</summary>
    public const string Refusal = "The user did not allow this call.";

    /// <summary>Ends an output that the model reads only in part.</summary>
    public const string CutNote = "[The rest of this result is cut off: it does not fit the context.]";

    /// <summary>Null for a search, and for a name that the model has made up.</summary>
    public string? Server { get; init; }

    /// <summary>As its server calls it.</summary>
    public string Tool { get; init; } = Name;

    /// <summary>It searches the web.</summary>
    public bool IsSearch { get; init; }

    public bool IsFileSearch { get; init; }

    /// <summary>Of a file search: its <see cref="Query"/>, and perhaps the user's question.</summary>
    public IReadOnlyList<string> Queries { get; init; } = [];

    public CallStatus Status { get; init; }

    /// <summary>It has failed because its request may make no more calls.</summary>
    public bool IsOverLimit { get; init; }

    /// <summary>What the model reads, and a client sends back. Null until the call has ended.</summary>
    public string? Output { get; init; }

    /// <summary>The images in <see cref="Output"/>. Only the rounds of this request have them.</summary>
    public IReadOnlyList<ImagePart> Images { get; init; } = [];

    /// <summary>Of a search: the results in <see cref="Output"/>, in their order.</summary>
    public IReadOnlyList<SearchSource> Sources { get; init; } = [];

    /// <summary>Of a search: the number of its first result. It is known before the search runs.</summary>
    public int FirstNumber { get; init; }

    /// <summary>Of a search. Empty where the arguments have none.</summary>
    public string Query
    {
        get
        {
            try
            {
                return JsonElement.Parse(Arguments) is { ValueKind: JsonValueKind.Object } given
                    && given.TryGetProperty("query", out var query) && query.ValueKind == JsonValueKind.String ? query.GetString()!.Trim() : "";
            }
            catch (Exception fault) when (fault is JsonException or InvalidOperationException)
            {
                return "";
            }
        }
    }

    public static string RefusalWith(string? reason) => string.IsNullOrWhiteSpace(reason) ? Refusal : $"{Refusal} The user's reason: {reason}";

    public HostedCall Fail(string reason) => this with { Status = CallStatus.Failed, Output = $"Error: {reason}" };
}

/// <param name="Schema">Of its arguments.</param>
public sealed record ListedTool(string Name, string Description, JsonElement Schema);
