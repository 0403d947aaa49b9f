using System.Buffers;
using Mesh.Contracts.Steps;

namespace Mesh.Contracts.Tests.Steps;

public sealed class BiasCodecTests
{
    private readonly StepRequest _request = new();
    private readonly StepReply _reply = new();

    public BiasCodecTests()
    {
        _request.Reset(new(1), turn: 2, position: 3);
        _request.Append(7);
        _reply.Reset(new(1), turn: 2);
        _reply.AddDistribution().Add(5, 0f);
    }

    [Fact]
    public void A_step_without_biases_has_the_released_bytes()
    {
        Assert.Equal([1, 0, 0, 0, 0, 0, 0, 0, 2, 3, 1, 0, 0, 0, 7], Bytes(_request));
        Assert.Equal([1, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 1, 1, 0, 0, 0, 0, 1, 5, 0, 0, 0, 0, 0, 0], Bytes(_reply));
    }

    [Fact]
    public void A_scope_travels_and_is_gone_from_the_next_request_of_a_batch()
    {
        var (plain, read) = (Bytes(_request), new StepRequest());
        _request.Append(8);
        (_request.Drafts, _request.Scope) = (1, new(ulong.MaxValue >> 8, CacheScope.Nowhere, CacheKind.Spare));
        ReadOnlySpan<byte> batch = [.. Bytes(_request), .. plain];

        Assert.True(StepCodec.TryRead(ref batch, read, out _));
        Assert.Equal((1, _request.Scope), (read.Drafts, read.Scope));
        Assert.True(StepCodec.TryRead(ref batch, read, out _));
        Assert.Equal(default, read.Scope);
    }

    [Fact]
    public void Biases_travel_exactly_and_are_gone_from_the_next_request_of_a_batch()
    {
        var (plain, read) = (Bytes(_request), new StepRequest());
        _request.Continuation = StepLimits.Drafts;
        _request.Biases.Set(StepLimits.Vocabulary - 1, 100);
        _request.Biases.Set(0, float.NegativeInfinity);
        _request.Biases.Set(9, -0.25f);
        ReadOnlySpan<byte> batch = [.. Bytes(_request), .. plain];

        Assert.True(StepCodec.TryRead(ref batch, read, out _));
        Assert.Equal([0, 9, StepLimits.Vocabulary - 1], read.Biases.Ids.ToArray());
        Assert.Equal([float.NegativeInfinity, -0.25f, 100], read.Biases.Values.ToArray());
        Assert.Equal(StepLimits.Drafts, read.Continuation);
        Assert.True(StepCodec.TryRead(ref batch, read, out _));
        Assert.Equal((0, 0), (read.Biases.Count, batch.Length));
    }

    [Fact]
    public void Extra_tokens_travel_exactly_however_improbable_they_are()
    {
        var (second, read) = (_reply.AddDistribution(), new StepReply());
        second.Add(1, 0f);
        for (var token = 0; token < StepLimits.Biases + StepLimits.Entries; token++)
            second.Extra.Set(200 * token + 2, -30.123f - token / 10f);
        ReadOnlySpan<byte> bytes = Bytes(_reply);

        Assert.True(StepCodec.TryRead(ref bytes, read, out _));
        Assert.Equal((2, 0, 0), (read.DistributionCount, read.Distributions[0].Extra.Count, bytes.Length));
        Assert.True(second.Extra.IsSameAs(read.Distributions[1].Extra));
    }

    [Theory, InlineData(1, float.NaN, 1), InlineData(1, 101, 1), InlineData(StepLimits.Vocabulary, 1, 1), InlineData(0, 1, StepLimits.Biases + 1)]
    public void Biases_beyond_the_limits_are_refused(int first, float bias, int count)
    {
        for (var i = 0; i < count; i++)
            _request.Biases.Set(first + i, bias);
        ReadOnlySpan<byte> bytes = Bytes(_request);
        Assert.False(StepCodec.TryRead(ref bytes, new StepRequest(), out _));
    }

    private static byte[] Bytes(StepRequest request)
    {
        var wire = new ArrayBufferWriter<byte>();
        StepCodec.Write(request, wire);
        return wire.WrittenSpan.ToArray();
    }

    private static byte[] Bytes(StepReply reply)
    {
        var wire = new ArrayBufferWriter<byte>();
        StepCodec.Write(reply, wire);
        return wire.WrittenSpan.ToArray();
    }
}
