using System.Buffers;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Servers;
using Mesh.Contracts.Texts;

namespace Mesh.Servers.Wire;

/// <summary>Turns the lines of one reply into events, and checks their order and size.</summary>
internal abstract class AnswerParser(ServerRequest request)
{
    private readonly long _maxPieces = ServerLimits.MaxPiecesPerToken * (request.TokenBound + 16L);
    private long _length, _tokenBytes, _tokens, _idleBytes;
    private readonly ArrayBufferWriter<byte> _arguments = new();
    private int _calls;

    public Queue<ServerEvent> Events { get; } = [];

    /// <summary>It includes the pieces that are not passed on.</summary>
    public long Pieces { get; private set; }

    public bool HasEnded { get; private set; }

    /// <summary>The server may be silent while the model writes a call.</summary>
    public bool HoldsCalls { get; set; } = request.Tools.Count > 0;

    /// <summary>Sees each event first, and throws if it shows that the server has ignored a field.</summary>
    public Action<ServerEvent>? Check { get; set; }

    /// <summary>The API key, to remove it from errors.</summary>
    public string? Key { get; set; }

    public string PromptField => request.Prompt is null ? "messages" : "prompt";

    protected ServerRequest Request => request;

    public void Take(ReadOnlyMemory<byte> line)
    {
        if ((_idleBytes += line.Length) > ServerLimits.MaxReplyBytes)
            throw Faults.Invalid("too much that is no part of an answer");
        if (line.Trim(" \r\n"u8) is { IsEmpty: false } trimmed)
            Read(trimmed);
    }

    /// <summary>The reply has no more lines. This adds the end, or throws.</summary>
    public virtual void Finish() => throw Faults.Truncated();

    protected abstract void Read(ReadOnlyMemory<byte> line);

    protected Exception ErrorOf(JsonElement chunk) => Faults.InStream(chunk, Key, Pieces == 0 ? PromptField : null);

    protected void Add(ServerEvent piece)
    {
        if (piece.Text is null || !Enum.IsDefined(piece.Kind) || (piece.Kind == ServerEventKind.End ? piece.Text.Length > 0 : piece.IsCut))
            throw Faults.Invalid("a malformed piece of an answer");
        if (piece.Text.Length == 0 && piece.Kind is not (ServerEventKind.End or ServerEventKind.Call))
            return;
        if (++Pieces > _maxPieces || (_length += piece.Text.Length) > Math.Min(ServerLimits.MaxAnswerLength, ServerLimits.MaxTokenBytes * (request.TokenBound + 16L)))
            throw Faults.Invalid("a longer answer than it was asked for");
        if (piece.Usage is { } usage && ((uint)usage.PromptTokens > ServerLimits.MaxTokenCount || (uint)usage.CachedTokens > usage.PromptTokens
            || (uint)usage.AnswerTokens > Math.Min(_maxPieces, ServerLimits.MaxTokenCount)
            || (uint)usage.AcceptedPrediction > ServerLimits.MaxTokenCount || (uint)usage.RejectedPrediction > ServerLimits.MaxTokenCount))
            throw Faults.Invalid("impossible counts of tokens");
        FollowArguments(piece);
        if (piece.Kind == ServerEventKind.Call && (++_calls > ServerLimits.MaxCalls || piece.Text.Length == 0 || piece.Text != ForeignText.Name(piece.Text)))
            throw Faults.Invalid("too many calls, or a call without a valid name");
        if (piece.Kind == ServerEventKind.Arguments && _calls == 0)
            throw Faults.Invalid("arguments without a call");
        if (piece.Tokens is { } tokens && ((_tokens += tokens.Count) > _maxPieces || !tokens.All(IsValidWithTop)))
            throw Faults.Invalid("invalid log-probabilities");
        Check?.Invoke(piece);
        (_idleBytes, HasEnded) = (0, piece.Kind == ServerEventKind.End);
        var isUnwanted = piece.Kind is ServerEventKind.Call or ServerEventKind.Arguments ? request.CallsOnce && _calls > 1 : piece.Kind == ServerEventKind.Text && request.MustCall;
        if (!isUnwanted)
            Events.Enqueue(piece);
    }

    /// <summary>Some APIs send arguments as an object, and could only drop broken ones.</summary>
    private void FollowArguments(in ServerEvent piece)
    {
        if (piece.Kind == ServerEventKind.Arguments)
            Encoding.UTF8.GetBytes(piece.Text, _arguments);
        if (_calls == 0 || piece is not { Kind: ServerEventKind.Call or ServerEventKind.End, IsCut: false })
            return;
        if (_arguments.WrittenCount == 0)
            Add(new(ServerEventKind.Arguments, "{}"));
        if (!CallArguments.AreWhole(_arguments.WrittenSpan))
            throw Faults.Invalid("a call whose arguments are not a JSON object");
        _arguments.ResetWrittenCount();
    }

    private bool IsValidWithTop(ServerToken? token) =>
        IsValid(token) && (token!.Top is not { } top || (top.Count <= ServerLimits.MaxAlternatives && top.All(other => IsValid(other) && other.Top is null)));

    private bool IsValid(ServerToken? token) =>
        token is { Bytes.Length: <= ServerLimits.MaxTokenBytes, LogProbability: <= 0 and >= float.MinValue }
        && (_tokenBytes += token.Bytes.Length) <= ServerLimits.MaxAnswerLength;
}
