using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Inference.Experts;
using Mesh.Simulation.Experts;
using Mesh.Testing.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Ensemble.Tests.TokenLoop;

public sealed class RecurrentSpeculationTests
{
    [SkippableTheory, InlineData(1), InlineData(2), Trait("Suite", "Full")]
    public async Task Real_recurrent_experts_take_back_whatever_the_router_rejects(int count)
    {
        await using LlamaExpert first = await LoadAsync("a"), second = await LoadAsync("b");
        var channels = new[] { first, second }[..count].Select(expert => new Distant(expert)).ToArray();
        var pool = new SimulatedPool(channels.Select(channel => new ExpertPeer(first.Card, channel) { Standing = new() { IsOwn = true } }));
        var options = new EnsembleOptions { MinimumDeadline = TimeSpan.FromMinutes(1) };
        var loop = new EnsembleTokenLoop(pool, options, TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(async seed => Assert.Equal(200, await loop.RunAsync(new()
        {
            Prompt = Enumerable.Range(100, 10 + seed).ToArray(),
            EndTokens = new HashSet<int>(),
            MaxTokens = 200,
            Sampling = new() { Seed = seed, TopK = 3 },
        }).CountAsync())));
        Assert.All(channels, channel => Assert.Equal((true, false), (channel.HadDrafts, channel.HasMissed)));
    }

    private static Task<LlamaExpert> LoadAsync(string id) => LlamaExpert.LoadAsync(
        new() { Id = ExpertId.Parse(id), ModelPath = TodayModels.Path("qwen35") }, new() { Threads = 1 }, NullLogger.Instance);

    /// <summary>All its time seems to be spent on the network, so every draft pays.</summary>
    private sealed class Distant(LlamaExpert inner) : IExpertChannel
    {
        public ExpertId Expert => inner.Expert;
        public bool HadDrafts { get; private set; }
        public bool HasMissed { get; private set; }

        public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            await inner.StepAsync(request, reply, cancellationToken);
            reply.ComputeMicroseconds = 0;
            lock (inner)
                (HadDrafts, HasMissed) = (HadDrafts || request.Drafts > 0, HasMissed || reply.Status != StepStatus.Ok);
        }

        public void Release(SessionId session) => inner.Release(session);
    }
}
