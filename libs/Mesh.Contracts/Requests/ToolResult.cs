namespace Mesh.Contracts.Requests;

/// <summary>What a tool of the mesh has returned.</summary>
/// <param name="Text">For the model. At most about <see cref="MaxLength"/> characters.</param>
public sealed record ToolResult(string Text, bool IsError = false)
{
    public const int MaxLength = 32_000;

    /// <summary>Of a search.</summary>
    public IReadOnlyList<SearchSource> Sources { get; init; } = [];

    public ToolSession Session { get; init; }
}

/// <summary>Whether a call ran in the same session at its MCP server as the user's call before it.</summary>
public enum ToolSession
{
    Continued,

    /// <summary>This router knows of no earlier call.</summary>
    New,

    /// <summary>The earlier session has ended, and its state is lost.</summary>
    Replaced,
}

/// <summary>One result of a search.</summary>
/// <param name="Url">An absolute http or https address.</param>
public sealed record SearchSource(string Url, string Title, string Snippet);
