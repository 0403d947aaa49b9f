using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// Stands between the session and an expert that reads the prompt in a markup of its own. The session counts positions in its own prompt; the expert has other tokens
/// there, and more or fewer of them. What both prompts begin and end with is the same text at another place; between that, the expert gets its own prompt whole.
/// </summary>
internal sealed class Translation
{
    private readonly StepRequest _request = new();
    private readonly OwnPrompt _own;
    private readonly int _length, _prefix;

    /// <param name="prompt">The session's.</param>
    public Translation(ReadOnlySpan<int> prompt, OwnPrompt own)
    {
        var tokens = own.Tokens.Span;
        (_own, _length) = (own, prompt.Length);
        var same = 0;
        // One token at least lies before the common end: so a position there says that the expert has read everything before it.
        for (var most = Math.Min(prompt.Length, tokens.Length) - 1; same < most && prompt[^(same + 1)] == tokens[^(same + 1)];)
            same++;
        SharedFrom = prompt.Length - same;
        _prefix = Math.Min(prompt.CommonPrefixLength(tokens), Math.Min(SharedFrom - 1, tokens.Length - same));
    }

    /// <summary>The session's positions from this one on are the same tokens for the expert.</summary>
    public int SharedFrom { get; }

    /// <summary>How many tokens more the expert's prompt has.</summary>
    public int Excess => _own.Tokens.Length - _length;

    /// <summary>What the expert reads for a text that begins with the session's prompt.</summary>
    public int[] Of(ReadOnlySpan<int> text) => [.. _own.Tokens.Span, .. text[_length..]];

    /// <summary>The session's scope in the expert's positions.</summary>
    public CacheScope ScopeOf(CacheScope scope, bool hasSlid) => scope.PublicLength is 0 or CacheScope.Nowhere ? scope
        : hasSlid ? scope.NoLaterThan(_prefix)
        : scope with { PrivateFrom = _own.PublicLength };

    /// <summary>As <see cref="IExpertChannel.StepAsync"/>, in the session's positions.</summary>
    /// <param name="hasSlid">The window has left the prompt behind: what is left of the text is the same for all.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask StepAsync(IExpertChannel channel, StepRequest request, StepReply reply, bool hasSlid, CancellationToken cancellationToken)
    {
        Write(request, hasSlid);
        await channel.StepAsync(_request, reply, cancellationToken).ConfigureAwait(false);
        if (!hasSlid && reply.Status == StepStatus.NeedFrom)
            reply.NeedFrom = reply.NeedFrom >= SharedFrom + Excess ? reply.NeedFrom - Excess : Math.Min(reply.NeedFrom, _prefix);
        reply.Cached = Math.Max(0, reply.Cached - Math.Max(0, Excess));
        foreach (var end in _own.Ends)
            Rename(reply, end);
    }

    private void Write(StepRequest request, bool hasSlid)
    {
        var position = request.Position;
        var tokens = request.Tokens;
        var isShared = hasSlid || position >= SharedFrom;
        _request.Reset(request.Session, request.Turn, hasSlid ? position : isShared ? position + Excess : Math.Min(position, _prefix));
        if (!isShared)
        {
            _request.Append(_own.Tokens.Span[_request.Position..]);
            tokens = tokens[(_length - position)..];
        }
        _request.Append(tokens);
        _request.OnProgress = request.OnProgress;
        (_request.Drafts, _request.Scores, _request.Continuation, _request.Credit) = (request.Drafts, request.Scores, request.Continuation, request.Credit);
        _request.Sampling.CopyFrom(request.Sampling);
        _request.Scope = ScopeOf(request.Scope, hasSlid);
        _request.Biases.CopyFrom(request.Biases);
        if (request.Biases.Find(_own.End) is { } bias)
            for (var i = 0; i < _own.Ends.Count && _request.Biases.Count < StepLimits.Biases; i++)
                _request.Biases.Set(_own.Ends[i], bias);
    }

    private void Rename(StepReply reply, int end)
    {
        foreach (var distribution in reply.Distributions)
            distribution.Move(end, _own.End);
        reply.RenameContinuation(end, _own.End);
    }
}
