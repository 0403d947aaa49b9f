using System.Text;
using Mesh.Contracts.Servers;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools.Servers;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Serving.Running;

/// <summary>Puts the events of one or more servers into a choice, and knows what is left to ask after a failure.</summary>
internal sealed class ServerAnswer(ChoiceRequest request)
{
    private readonly StringBuilder _text = new();

    /// <summary>The choice's tokens before this part, and before this server.</summary>
    private readonly int _start = request.Choice.TokenCount;
    private int _resumed = request.Choice.TokenCount;
    private bool _hasMoreThanText, _isReasoning, _hasThought, _isInMarks;

    /// <summary>Text that came after a call. Some APIs cannot interrupt a call's arguments, so it waits for the end.</summary>
    private List<ServerEvent>? _late;

    /// <summary>The choice, or this part of it, has ended.</summary>
    public bool IsOver { get; private set; }

    public bool HasBegun => Written > 0;

    private int Written => Choice.TokenCount - _start;

    private CompletionChoice Choice => request.Choice;

    private CompletionSettings Settings => request.Run.Plan.Settings;

    /// <summary>With the tokens that are left. A client that asks for -1, or for the whole ceiling, has given no limit.</summary>
    public ServerRequest WithLimit(ServerRequest asked) => request.Run.Plan.MaxTokens >= asked.Ceiling
        ? asked with { MaxTokens = null, Ceiling = Settings.MaxTokens is null ? request.Run.Plan.MaxTokens : request.MaxTokens - Written }
        : asked with { MaxTokens = request.MaxTokens - Written };

    /// <returns>Null: the client has seen reasoning or calls. Their markup is lost, so no server can continue them.</returns>
    public ServerRequest? RestOf(ServerRequest asked) =>
        !HasBegun ? asked : _hasMoreThanText ? null : ServerRequests.After(WithLimit(asked), _text.ToString());

    public void OnFailed(ServerAttempt attempt)
    {
        if (HasBegun && (!Settings.Stream || Choice.IsHeld))
        {
            // Nobody has seen it, so the next server begins again.
            Choice.TakeBack(Written);
            request.Observer.OnWeight(attempt.Peer, -1, attempt.Pieces);
            (_text.Length, _hasMoreThanText, _isReasoning, _late) = (0, false, false, null);
            (Choice.ThoughtPhase, _hasThought, _isInMarks) = (ThoughtPhase.Open, false, false);
        }
        else if (Written >= request.MaxTokens)
            End(new(ServerEventKind.End, "") { IsCut = true }, null);
        _resumed = Choice.TokenCount;
    }

    public void Add(in ServerEvent next, ServerAttempt attempt)
    {
        var (peer, observer, elapsed) = (attempt.Peer, request.Observer, attempt.OnEvent(next));
        var trace = !Settings.Trace ? null
            : new TokenTrace(
                elapsed.TotalMilliseconds, [new(peer.Id, 1, null, elapsed.TotalMilliseconds, 0, null) { Replica = peer.Replica }], "server", request.Run.Routing.Current);
        if (next.Usage is { } usage && Choice.Parts.Count == 0)
        {
            // A server that continues has read the answer's start as a part of its prompt.
            Choice.ServerPromptTokens = Math.Max(0, usage.PromptTokens - _resumed);
            Choice.CachedTokens = Math.Min(usage.CachedTokens, Choice.ServerPromptTokens);
        }
        if (!HasBegun)
            observer.OnFirstScore(peer.Id, 0);
        if (!HasBegun || next.Kind != ServerEventKind.End)
        {
            observer.OnRound(elapsed, 1);
            observer.OnVote(peer.Id, 1, elapsed, 1);
            observer.OnWeight(peer, 1, 1);
        }
        if (next.Kind == ServerEventKind.End)
            End(next, trace);
        else if (next.Kind is ServerEventKind.Text or ServerEventKind.Reasoning && Choice.Calls.Count > 0)
            (_late ??= []).Add(next);
        else
            Append(next, trace);
    }

    private void Append(in ServerEvent next, TokenTrace? trace)
    {
        var (kind, isReasoning) = (next.Kind, next.Kind == ServerEventKind.Reasoning);
        if (Choice is { IsHeld: true, ThoughtPhase: ThoughtPhase.Open })
            FollowThought(next);
        if (Settings.InlinesReasoning && isReasoning != _isReasoning)
            Take(AnswerPiece.Of(ServerEventKind.Text, isReasoning ? "<think>\n" : "\n</think>\n\n", trace));
        (_isReasoning, _hasMoreThanText) = (isReasoning, _hasMoreThanText || kind != ServerEventKind.Text);
        if (kind == ServerEventKind.Text)
            _text.Append(next.Text);
        if (next is not { Kind: ServerEventKind.Text, Tokens: { Count: > 0 } tokens })
        {
            Take(AnswerPiece.Of(isReasoning && Settings.InlinesReasoning ? ServerEventKind.Text : kind, next.Text, trace));
            return;
        }
        // The listed tokens need not spell the text exactly, so the last one brings all of it.
        foreach (var (i, token) in tokens.Index())
            Take(AnswerPiece.Of(kind, i == tokens.Count - 1 ? next.Text : "", trace,
                token with { Top = [.. (token.Top ?? []).Take(Settings.LogProbabilities ?? 0)] }));
    }

    /// <summary>A server without a parser for reasoning sends it as text, between marks.</summary>
    private void FollowThought(in ServerEvent next)
    {
        var text = next.Text.AsSpan().Trim();
        if (next.Kind == ServerEventKind.Text && text is "<think>" or "</think>")
            _isInMarks = text is "<think>";
        else if (next.Kind == ServerEventKind.Reasoning || (_isInMarks && next.Kind == ServerEventKind.Text))
            _hasThought |= !text.IsEmpty;
        else if (!text.IsEmpty)
            Choice.ThoughtPhase = _hasThought ? ThoughtPhase.Ended : ThoughtPhase.Skipped;
    }

    private void End(in ServerEvent end, TokenTrace? trace)
    {
        foreach (var late in _late ?? [])
            Append(late, trace);
        if (end.Usage is { } told)
            Choice.Predicted = (Choice.Predicted.Accepted + told.AcceptedPrediction, Choice.Predicted.Rejected + told.RejectedPrediction);
        if (end.Usage is { AnswerTokens: > 0 } usage)
            Choice.UncountedTokens += (int)Math.Min(_resumed + (long)usage.AnswerTokens, _start + request.MaxTokens) - Choice.TokenCount;
        if (request.IsLast || Choice.TokenCount >= request.Run.Plan.MaxTokens)
        {
            Take(AnswerPiece.Of(ServerEventKind.End, "", trace));
            if (end.IsCut || !request.IsLast || Choice.Parts.Any(part => part.IsCut))
                Choice.EndCut();
        }
        else
            Choice.Parts[^1].IsCut = end.IsCut;
        IsOver = true;
    }

    private void Take(in AnswerPiece piece)
    {
        if (IsOver)
            return;
        Choice.Add(piece);
        request.Observer.OnToken(piece.Event);
        IsOver = Choice.Finish != FinishReason.None;
    }
}
