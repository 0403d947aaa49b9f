using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;

namespace Mesh.Ensemble.Tests.TokenLoop;

public sealed class StepTests
{
    [Fact]
    public void Replies_of_one_burst_share_its_wait_and_a_stall_still_shows()
    {
        var (step, channel) = (new Step(() => { }), new Streamed());
        var peer = new ExpertPeer(new()
        {
            Name = "a",
            ModelPath = "a.gguf",
            TokenizerFingerprint = "",
            VocabularySize = 1,
            ContextLength = 8,
            Parameters = 1,
            MemoryBytes = 1,
            TokensPerSecond = 40,
            PromptTokensPerSecond = 80,
        }, channel);
        step.Reset(channel, new());
        Assert.Equal([25, 25, 25, 900, 25], ((int[])[75, 0, 0, 1000, 0]).Select(wait =>
        {
            channel.Wait = TimeSpan.FromMilliseconds(wait);
            step.Send(peer, channel.GetTimestamp());
            return step.Elapsed.TotalMilliseconds;
        }).ToArray());
    }

    /// <summary>Computes each token in 25 ms, and is its own clock.</summary>
    private sealed class Streamed : TimeProvider, IExpertChannel
    {
        private long _now;

        public ExpertId Expert { get; } = ExpertId.Parse("a");

        public TimeSpan Wait { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _now;

        public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            (_now, reply.WasAhead, reply.ComputeMicroseconds) = (_now + Wait.Ticks, true, 25_000);
            return default;
        }

        public void Release(SessionId session)
        {
        }
    }
}
