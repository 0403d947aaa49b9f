using Mesh.Contracts.Requests;

namespace Mesh.Templates;

/// <param name="Role">"system", "user", "assistant", "tool" or whatever the model's template knows.</param>
/// <param name="Content">Text of that speaker; never markup.</param>
/// <param name="Thoughts">What the assistant thought before it said that. The template decides whether the model reads it again.</param>
public sealed record ChatTurn(string Role, string Content, string? Thoughts = null)
{
    /// <summary>Functions that the assistant called after it said that.</summary>
    public IReadOnlyList<ChatCall> Calls { get; init; } = [];

    /// <summary>Of a tool's turn: the call that it answers.</summary>
    public string? CallId { get; init; }

    /// <summary>It came in one message with the turn before it.</summary>
    public bool IsMore { get; init; }

    /// <summary>The images in <see cref="Content"/>, in their order. Whoever changes the content must move them.</summary>
    public IReadOnlyList<ImagePart> Images { get; init; } = [];

    /// <summary>What the speaker said, where <see cref="Content"/> also has the text of files. Otherwise null.</summary>
    public string? WithoutFiles { get; init; }

    /// <summary>The content without files, and without the images that the model sees.</summary>
    public string Words => WithoutFiles ?? (Images is [{ Tokens: not null }, ..] ? WithMarkers(_ => " ").Content.Trim() : Content);

    /// <summary>So many characters at the end of <see cref="Content"/> are a note for images that stand elsewhere in it. A model that sees does not read them.</summary>
    public int NoteLength { get; init; }

    /// <summary>The turn for a model that sees: with a marker for each image, and without notes.</summary>
    public ChatTurn WithMarkers(Func<ImagePart, string> markerOf) => this with
    {
        Content = string.Concat(ImagePart.Split(Content[..^NoteLength], Images).Select((text, i) => i == 0 ? text : markerOf(Images[i - 1]) + text)),
        Images = [],
        NoteLength = 0,
    };
}

/// <param name="Arguments">JSON, as the model wrote it.</param>
public sealed record ChatCall(string Id, string Name, string Arguments)
{
    /// <summary>Of a tool that takes a text: that text, which the arguments hold.</summary>
    public string? Input { get; init; }
}
