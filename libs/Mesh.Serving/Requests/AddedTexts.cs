namespace Mesh.Serving.Requests;

/// <summary>Texts that the router has added to a request's one prompt. The request is refused before it starts if the model cannot read them all as text.</summary>
/// <param name="Original">The input as the client sent it.</param>
public sealed record AddedTexts(AnswerInput Original, IReadOnlyList<string> Texts)
{
    /// <summary>Tells the router which of its selections of memories this is.</summary>
    public int Selection { get; init; }

    /// <summary>They all belong to earlier questions of the conversation, so they do not decide who answers.</summary>
    public bool AreEarlier { get; init; }

    /// <summary>The tokens of the original. Planning sets them where the client may get its prompt back.</summary>
    public IReadOnlyList<int>? OriginalTokens { get; init; }

    /// <summary>The original, if it is a plain prompt.</summary>
    public string? OriginalText => (Original as AnswerInput.Text)?.Texts[0].ToText();
}
