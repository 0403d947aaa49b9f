using System.Buffers;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Inference.Chains;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Inference.Tests.Chains;

/// <summary>A chain of two scripted stages, with one step of one token at position 7.</summary>
public sealed class LinkRuleTests : IAsyncLifetime
{
    private const int Position = 7, Vocabulary = 100;
    private static readonly RowFormat Format = new(Width: 64, IsExact: false);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly FakeTimeProvider _time = new();
    private readonly Link[] _stages = [new(), new()];
    private readonly List<Stream> _streams = [];
    private readonly TaskCompletionSource _passedOn = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly StepRequest _request = new();
    private StageChain _chain = null!;
    private Task<bool> _step = null!;

    public async Task InitializeAsync()
    {
        var links = new List<ChainLink>();
        foreach (var stage in _stages)
        {
            var (near, far) = await TestChain.ConnectAsync();
            _streams.Add(far);
            links.Add(new(near, new(links.Count, 1)));
            _ = stage.RunAsync(far, far, (message, body) =>
            {
                if (message.Kind == LinkKind.Hello)
                    stage.Send(message, body);
                if (message.Kind == LinkKind.Rows)
                    _passedOn.TrySetResult();
            }, CancellationToken.None);
        }
        await (_chain = new(links, Format, Vocabulary, _time)).Opened.WaitAsync(Limit);
        _request.Reset(SessionId.New(), 1, Position);
        _request.Append(3);
        _step = _chain.StepAsync(_request, new(), CancellationToken.None).AsTask().WaitAsync(Limit);
    }

    public async Task DisposeAsync()
    {
        await _chain.DisposeAsync();
        _streams.ForEach(stream => stream.Dispose());
    }

    [Theory]
    [InlineData(0, Position, 131, 0), InlineData(0, Position, 0, 0), InlineData(0, Position, 264, 0)]
    [InlineData(0, Position + 1, 132, 0), InlineData(1, Position, 132, 0), InlineData(0, Position, 132, 0xFF)]
    public async Task Rows_of_a_wrong_size_place_or_value_break_the_chain_and_are_not_passed_on(int stage, int position, int bytes, byte value)
    {
        _stages[stage].Send(new(LinkKind.Rows, 1, position), [.. Enumerable.Repeat(value, bytes)]);
        await AssertBrokenAsync(stage, "not the hidden states");
        Assert.False(_passedOn.Task.IsCompleted);
    }

    [Theory, InlineData(1, 1, 99, true), InlineData(0, 1, 99, false), InlineData(1, 2, 99, false), InlineData(1, 0, 99, false), InlineData(1, 1, 100, false)]
    public async Task Only_the_last_stage_answers_and_with_what_was_asked(int stage, int distributions, int token, bool isSound)
    {
        _stages[0].Send(new(LinkKind.Rows, 1, Position), new byte[Format.Bytes]);
        await _passedOn.Task.WaitAsync(Limit);
        var (reply, bytes) = (new StepReply(), new ArrayBufferWriter<byte>());
        reply.Reset(_request.Session, 1);
        for (var i = 0; i < distributions; i++)
            reply.AddDistribution().Add(token, 0);
        StepCodec.Write(reply, bytes);
        _stages[stage].Send(new(LinkKind.Reply, 1), bytes.WrittenSpan);
        Assert.Equal(isSound, await _step);
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3), InlineData(5), InlineData(6), InlineData(99)]
    public async Task A_message_that_has_no_place_breaks_the_chain(byte kind)
    {
        _stages[0].Send(new((LinkKind)kind, 1, Position));
        await AssertBrokenAsync(0, "");
    }

    [Fact]
    public async Task A_frame_that_is_too_large_is_refused_before_it_is_read()
    {
        await _streams[1].WriteAsync(new byte[] { 0xFF, 0xFF, 0xFF, 0x7F, 1 });
        await AssertBrokenAsync(1, "are allowed");
    }

    [Fact]
    public async Task A_silent_stage_breaks_the_chain()
    {
        _time.Advance(StreamContract.Heartbeat * (StreamContract.MostSilent + 1));
        await AssertBrokenAsync(0, "silent");
    }

    private async Task AssertBrokenAsync(int stage, string words)
    {
        Assert.False(await _step);
        var broken = await _chain.Broken;
        Assert.Equal(stage, broken.Stage);
        Assert.Contains(words, broken.Reason);
    }
}
