namespace Mesh.Contracts.Requests;

/// <summary>What a tool of the mesh has returned.</summary>
/// <param name="Text">For the model. At most about <see cref="MaxLength"/> characters.</param>
public sealed record ToolResult(string Text, bool IsError = false)
{
    public const int MaxLength = 32_000;

    public const string NothingFound = "The search found nothing.";

    /// <summary>Of a search.</summary>
    public IReadOnlyList<SearchSource> Sources { get; init; } = [];

    /// <summary>What the model and its user should know of a result that is not whole.</summary>
    public string? Warning { get; init; }

    public IReadOnlyList<ToolImage> Images { get; init; } = [];

    public ToolSession Session { get; init; }
}

/// <summary>An image in a tool's result. It is a class, so that printing a result prints no image.</summary>
public sealed class ToolImage(string note, string base64)
{
    /// <summary>Stands for it in the result's text. A model that sees reads the image instead.</summary>
    public string Note { get; } = note;

    /// <summary>As the server sent it. Nothing in it is checked.</summary>
    public string Base64 { get; } = base64;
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
/// <param name="Url">An absolute http, https or file address, or the id of an uploaded file.</param>
public record SearchSource(string Url, string Title, string Snippet)
{
    /// <summary>By which a model cites it, in the whole conversation. 0: no model has read it yet.</summary>
    public int Number { get; init; }
}
