namespace Mesh.Contracts.Servers;

/// <summary>The numbers are the wire format.</summary>
public enum ServerEventKind
{
    Text,
    Reasoning,

    /// <summary>A call begins. The text is the function's whole name.</summary>
    Call,

    /// <summary>More JSON for the newest call.</summary>
    Arguments,
    End,
}

/// <summary>A piece of a server's answer, usually one token.</summary>
/// <param name="Text">Empty only at the end.</param>
public readonly record struct ServerEvent(ServerEventKind Kind, string Text)
{
    /// <summary>The tokens of a text, if log-probabilities were asked for.</summary>
    public IReadOnlyList<ServerToken>? Tokens { get; init; }

    /// <summary>The counts so far, if the server tells them.</summary>
    public ServerUsage? Usage { get; init; }

    /// <summary>At the end: the token limit or the context has cut the answer off.</summary>
    public bool IsCut { get; init; }
}

/// <param name="Bytes">UTF-8, which may end inside a character.</param>
/// <param name="Top">The most probable tokens at its position.</param>
public sealed record ServerToken(byte[] Bytes, float LogProbability, IReadOnlyList<ServerToken>? Top = null);

/// <param name="PromptTokens">With the cached ones.</param>
public sealed record ServerUsage(int PromptTokens, int CachedTokens, int AnswerTokens)
{
    /// <summary>Tokens of <see cref="ServerRequest.Prediction"/>.</summary>
    public int AcceptedPrediction { get; init; }

    /// <inheritdoc cref="AcceptedPrediction"/>
    public int RejectedPrediction { get; init; }
}
