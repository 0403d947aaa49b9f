using System.Buffers;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Workers;

namespace Router.Api.Tests.Workers.Streaming;

/// <summary>A stream that began at position 2 with a credit of 2, and whose expert drew token 7.</summary>
public sealed class AheadRepliesTests : IDisposable
{
    private static readonly SessionId Session = new(5);

    private readonly ExpertMetrics _metrics = new();
    private readonly AheadReplies _ahead;
    private readonly StepReply _reply = new();

    public AheadRepliesTests()
    {
        _ahead = new(new(ExpertId.Parse("a"), _metrics), new(), records: null);
        Assert.False(_ahead.TryFollow(Step(turn: 1, position: 0, [3, 4], credit: 2), _reply, out _));
        _ahead.OnAnswered(Reply(turn: 1, next: 7));
    }

    public void Dispose() => _metrics.Dispose();

    [Fact]
    public async Task A_step_with_the_foreseen_token_is_answered_whether_it_comes_first_or_last()
    {
        _ahead.OnAhead(Encoded(turn: 1, next: 8));
        Assert.True(_ahead.TryFollow(Step(turn: 2, position: 2, [7]), _reply, out var waiting) && waiting is null);
        Assert.Equal((2u, 8, true, 1), (_reply.Turn, _reply.NextToken, _reply.WasAhead, _reply.Credit));
        Assert.True(_ahead.TryFollow(Step(turn: 3, position: 3, [8]), _reply, out waiting));
        _ahead.OnAhead(Encoded(turn: 1, next: 9));
        await waiting!.WaitAsync(default);
        Assert.Equal((3u, 9, 0), (_reply.Turn, _reply.NextToken, _reply.Credit));
        Assert.False(_ahead.TryFollow(Step(turn: 4, position: 4, [9]), _reply, out _));
    }

    [Theory, InlineData(2, 6), InlineData(1, 7), InlineData(3, 7)]
    public void Another_token_or_position_ends_the_stream_and_its_late_replies_answer_nothing(int position, int token)
    {
        _ahead.OnAhead(Encoded(turn: 1, next: 8));
        Assert.False(_ahead.TryFollow(Step(turn: 2, position, [token], credit: 2), _reply, out _));
        _ahead.OnAhead(Encoded(turn: 1, next: 9));
        _ahead.OnAnswered(Reply(turn: 2, next: 8));
        Assert.True(_ahead.TryFollow(Step(turn: 3, position + 1, [8]), _reply, out var waiting) && waiting is not null);
    }

    [Fact]
    public void Replies_beyond_the_credit_or_too_large_break_the_stream()
    {
        Assert.Throws<StreamProtocolException>(() => _ahead.OnAhead([.. Encoded(turn: 1, next: 8), .. new byte[1 << 16]]));
        _ahead.OnAhead(Encoded(turn: 1, next: 8));
        _ahead.OnAhead(Encoded(turn: 1, next: 9));
        Assert.Throws<StreamProtocolException>(() => _ahead.OnAhead(Encoded(turn: 1, next: 10)));
    }

    [Fact]
    public void A_reply_that_cannot_be_read_fails_its_step()
    {
        _ahead.OnAhead(Encoded(turn: 1, next: 8).AsSpan(0, 11));
        Assert.True(_ahead.TryFollow(Step(turn: 2, position: 2, [7]), _reply, out _));
        Assert.Equal((Session, 2u, StepStatus.Failed), (_reply.Session, _reply.Turn, _reply.Status));
    }

    [Fact]
    public void Peeking_shows_the_guesses_that_have_arrived_and_takes_none()
    {
        var tokens = new int[4];
        _ahead.OnAhead(Encoded(turn: 1, next: 8));
        _ahead.OnAhead(Encoded(turn: 1, next: 9));
        Assert.Equal([8, 9], tokens.Take(_ahead.Peek(Session, tokens)));
        Assert.True(_ahead.TryFollow(Step(turn: 2, position: 2, [7]), _reply, out _));
        Assert.Equal([9], tokens.Take(_ahead.Peek(Session, tokens)));
        _ahead.Revoke(Session);
        Assert.Equal(0, _ahead.Peek(Session, tokens));
    }

    private static StepRequest Step(uint turn, int position, int[] tokens, int credit = 0)
    {
        var step = new StepRequest { Session = Session, Turn = turn, Position = position, Continuation = 1, Credit = credit };
        step.Append(tokens);
        return step;
    }

    private static StepReply Reply(uint turn, int next)
    {
        var reply = new StepReply { Session = Session, Turn = turn };
        reply.AddDistribution().Add(next, 0);
        reply.AddContinuation(next);
        return reply;
    }

    private static byte[] Encoded(uint turn, int next)
    {
        var bytes = new ArrayBufferWriter<byte>();
        StepCodec.Write(Reply(turn, next), bytes);
        return bytes.WrittenSpan.ToArray();
    }
}
