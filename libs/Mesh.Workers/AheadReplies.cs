using System.Buffers;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Pools.Experts;

namespace Mesh.Workers;

/// <summary>
/// The replies that an expert sends ahead of their steps. A step that has the expert's own token gets the next of them, and travels on only
/// as credit. Any other step is sent, and ends the session's stream. Safe for concurrent use.
/// </summary>
public sealed class AheadReplies(PendingReplies pending, FrameSender sender, ISessionRecords? records)
{
    /// <summary>One distribution with all the extra tokens that biases can bring.</summary>
    private const int MaxReplyBytes = 64 << 10;

    /// <summary>Credit is sent when one part in so many of it is used up: each frame wakes the runner.</summary>
    private const int CreditParts = 3;

    private const int MaxPooled = 64;

    private readonly Lock _gate = new();
    private readonly Dictionary<SessionId, Inflow> _streams = [];
    private readonly Stack<Inflow> _free = [];
    private readonly ArrayBufferWriter<byte> _asked = new(64);
    private StepReply? _peeked;

    /// <summary>Takes a step that the expert foresaw.</summary>
    /// <param name="waiting">Null: the reply is filled already.</param>
    /// <returns>False: the step must be sent now.</returns>
    /// <inheritdoc cref="PendingReplies.Add" path="/exception"/>
    public bool TryFollow(StepRequest request, StepReply reply, out PendingReply? waiting)
    {
        waiting = null;
        lock (_gate)
        {
            if (_streams.GetValueOrDefault(request.Session) is not { } stream || !stream.Foresaw(request) || pending.Closed is not null)
            {
                Begin(request);
                return false;
            }
            if (stream.Replies.Count == 0)
                (waiting, stream.Waiting) = (pending.Add(request, reply), request.Turn);
            Extend(stream, request);
            if (waiting is null)
                Deliver(stream, reply, request.Turn);
            return true;
        }
    }

    /// <summary>The reply to a step that was sent, before its caller gets it.</summary>
    public void OnAnswered(StepReply reply)
    {
        lock (_gate)
            if (_streams.GetValueOrDefault(reply.Session) is { } stream && stream.Turn == reply.Turn && stream.Position == stream.Start)
                stream.Follow(reply);
    }

    /// <summary>Takes a <see cref="FrameKind.Ahead"/> frame. Those of a stream that has ended are dropped.</summary>
    /// <exception cref="StreamProtocolException">It is too large, or beyond the credit.</exception>
    public void OnAhead(ReadOnlySpan<byte> encoded)
    {
        PendingReply? step;
        lock (_gate)
        {
            StepCodec.TryPeekReply(encoded, out var session, out var turn);
            if (_streams.GetValueOrDefault(session) is not { } stream || stream.Turn != turn)
                return;
            if (encoded.Length > MaxReplyBytes || stream.Position + stream.Replies.Count >= stream.Limit)
                throw new StreamProtocolException("A reply that came ahead is too large, or beyond its credit.");
            stream.Replies.Enqueue(encoded);
            (step, stream.Waiting) = (stream.Waiting is { } asked ? pending.Take(session, asked) : null, null);
            if (step is not null)
                Deliver(stream, step.Reply!, step.Turn);
        }
        step?.Complete();
    }

    /// <inheritdoc cref="Contracts.Experts.IExpertChannel.Peek"/>
    public int Peek(SessionId session, Span<int> tokens)
    {
        var (count, offset) = (0, 0);
        lock (_gate)
            for (var replies = _streams.GetValueOrDefault(session)?.Replies; count < tokens.Length && count < replies?.Count; count++)
            {
                var encoded = replies.Peek(ref offset);
                if (!StepCodec.TryRead(ref encoded, _peeked ??= new(), out _) || _peeked.NextToken is not { } token)
                    break;
                tokens[count] = token;
            }
        return count;
    }

    /// <summary>Ends the session's stream. It must come before the session's release is sent.</summary>
    public void Revoke(SessionId session)
    {
        lock (_gate)
            End(session, isReplaced: false);
    }

    private void Begin(StepRequest request)
    {
        End(request.Session, isReplaced: true);
        if (request.Credit == 0)
            return;
        var stream = _streams[request.Session] = _free.TryPop(out var free) ? free : new();
        stream.Begin(request);
    }

    /// <param name="isReplaced">A step follows, which stops the expert anyway.</param>
    private void End(SessionId session, bool isReplaced)
    {
        if (!_streams.Remove(session, out var stream))
            return;
        // Before the first reply there is no token. Credit sent then would accept the replies of the stream before.
        if (stream.Told != stream.Position || (!isReplaced && stream.Token is not null && stream.Position < stream.Limit))
            sender.Credit(new(session, stream.Turn, stream.Position, stream.Position));
        if (_free.Count < MaxPooled)
            _free.Push(stream);
    }

    /// <summary>Near an answer's end the credit shrinks, and no later step would bring the rest of it.</summary>
    private void Extend(Inflow stream, StepRequest request)
    {
        var more = request.Position + 1 + request.Credit - stream.Limit;
        if (more > 0 && (more * CreditParts >= request.Credit || request.Credit < stream.Credit))
            sender.Credit(new(stream.Session, stream.Turn, stream.Told = stream.Position, stream.Limit += more));
        stream.Credit = request.Credit;
    }

    private void Deliver(Inflow stream, StepReply reply, uint turn)
    {
        var encoded = stream.Replies.Dequeue();
        if (records is not null)
        {
            _asked.ResetWrittenCount();
            StepCodec.WriteAhead(stream.Session, stream.Turn, stream.Position, stream.Token!.Value, _asked);
            records.Accept(stream.Session, _asked.WrittenSpan, encoded);
        }
        pending.Read(ref encoded, reply, out _);
        (reply.Turn, reply.WasAhead) = (turn, true);
        stream.Position++;
        stream.Follow(reply);
    }

    /// <summary>One session's stream. Positions are lengths of its text.</summary>
    private sealed class Inflow
    {
        public SessionId Session;

        /// <summary>Of the step that began it, and of the one that waits for a reply.</summary>
        public uint Turn;
        public uint? Waiting;

        /// <summary>Behind that first step, behind the last reply that was taken, as the runner knows that, and where the credit ends.</summary>
        public int Start, Position, Told, Limit;

        /// <summary>Of the last step.</summary>
        public int Credit;

        /// <summary>The one at <see cref="Position"/>, which the next reply is about; null: none will come.</summary>
        public int? Token;

        public MessageQueue Replies { get; } = new();

        public void Begin(StepRequest request)
        {
            Start = Position = Told = request.Position + request.TokenCount;
            (Session, Turn, Credit, Limit, Token, Waiting) = (request.Session, request.Turn, request.Credit, Start + request.Credit, null, null);
            Replies.Clear();
        }

        public bool Foresaw(StepRequest request) => request is { TokenCount: 1, Scores: 0, Continuation: 1 }
            && request.Position == Position && request.Tokens[0] == Token && (Position < Limit || request.Credit > 0);

        public void Follow(StepReply reply) => reply.Credit = (Token = reply.NextToken) is null ? 0 : Limit - Position;
    }
}
