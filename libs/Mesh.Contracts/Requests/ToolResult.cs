namespace Mesh.Contracts.Requests;

/// <summary>What a tool of the mesh has returned.</summary>
/// <param name="Text">For the model. At most about <see cref="MaxLength"/> characters.</param>
public sealed record ToolResult(string Text, bool IsError = false)
{
    public const int MaxLength = 32_000;

    /// <summary>Of a search.</summary>
    public IReadOnlyList<SearchSource> Sources { get; init; } = [];
}

/// <summary>One result of a search.</summary>
/// <param name="Url">An absolute http or https address.</param>
public sealed record SearchSource(string Url, string Title, string Snippet);
