using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Sampling;

namespace Mesh.Serving.Requests;

/// <summary>An answer that another router has begun. Its events come again from the start, but only new tokens are computed.</summary>
/// <param name="Tokens">By the index of their choice.</param>
public sealed record BegunAnswer(AnswerOrigin Origin, ILookup<int, WrittenToken> Tokens)
{
    /// <summary>The error for an answer that cannot go on exactly.</summary>
    public static ApiException Refuse(string reason) => new(ErrorKind.Unavailable, reason, code: "cannot_continue");
}

/// <summary>A token without its trace, which the client has had at once.</summary>
public sealed record WrittenToken(int Id, float LogProbability, FinishReason Finish, IReadOnlyList<TokenChance>? Top)
{
    public TokenEvent ToEvent() => new(Id, LogProbability, Finish, Top);
}

/// <summary>What a router has decided about an answer, beyond its request.</summary>
/// <param name="Created">Unix seconds.</param>
/// <param name="Input">A hash of the tokenizer, the prompts and the stop strings.</param>
/// <param name="Models">Describes the model of each expert that may write, in ordinal order.</param>
/// <param name="Window">The context length in tokens, by which a grammar plans its end.</param>
/// <param name="Sampling">With the model's defaults, and without the lists that only a request can bring.</param>
public sealed record AnswerOrigin(
    string Id, long Created, string Fingerprint, string Input, IReadOnlyList<string> Models, int MaxTokens, int Window, SamplingOptions Sampling);
