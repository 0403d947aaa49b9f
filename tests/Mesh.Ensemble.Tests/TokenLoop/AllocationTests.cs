using System.Threading.Tasks.Sources;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Tests.Gating;
using Mesh.Ensemble.TokenLoop;
using Mesh.Experiments.Priors;
using Mesh.Simulation.Experts;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Ensemble.Tests.TokenLoop;

[CollectionDefinition(nameof(AllocationTests), DisableParallelization = true)]
public sealed class AllocationCollection;

[Collection(nameof(AllocationTests))]
public sealed class AllocationTests
{
    private const int Window = 150;
    private const int MostBytes = 32;

    [Theory, InlineData(false, 0), InlineData(true, 0), InlineData(true, 1), InlineData(true, 0, true), InlineData(true, 0, false, true), InlineData(true, 0, false, false, true)]
    public async Task A_token_allocates_next_to_nothing_once_warm(bool asynchronous, double priors, bool takesBack = false, bool isRead = false, bool hasMoreSamplers = false)
    {
        var experts = Enumerable.Range(0, 4).Select(i => new ConstantExpert($"e{i}", 512, i, asynchronous)).ToArray();
        var options = new EnsembleOptions { K = 4, MinimumDeadline = TimeSpan.FromMinutes(1), Fatigue = priors, Exploration = priors };
        var loop = new EnsembleTokenLoop(
            new SimulatedPool(experts.Select(e => new ExpertPeer(e.Card, e))), options, TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance,
            selectionPriors: SelectionPriors.Of(options, TimeProvider.System));
        var (from, least, count) = (0L, long.MaxValue, 0);
        var request = new GenerationRequest { Prompt = new[] { 1 }, EndTokens = new HashSet<int>(), MaxTokens = 2100, Sampling = new() { Seed = 1, TopP = 0.9f } };
        if (hasMoreSamplers)
            request = request with { Sampling = request.Sampling with { Dry = new(1, 2, 1, 64, [[10]]), Xtc = new(0.5f, 0.1f), DynamicTemperature = new(0.5f, 1) } };
        var routing = isRead ? QuestionMapTests.Routing(new() { MinimumDeadline = TimeSpan.FromMinutes(1) }, ("e0", 0.5), ("e1", 0.5)) : null;
        await foreach (var _ in loop.RunAsync(request with { TakesBack = takesBack, Routing = routing, Observer = new SilentObserver() }))
        {
            if (++count % Window != 0)
                continue;
            // The counter is of the whole process: the quietest window is the token loop's own.
            var now = GC.GetTotalAllocatedBytes(precise: true);
            least = Math.Min(least, now - from);
            from = now;
        }
        Assert.InRange(least / (double)Window, 0, MostBytes);
    }

    /// <summary>A router always observes, so the loop also counts agreement.</summary>
    private sealed class SilentObserver : IGenerationObserver;

    /// <summary>Answers the same distribution every time, without allocating; asynchronously from the thread pool if wanted.</summary>
    private sealed class ConstantExpert : IExpertChannel, IValueTaskSource, IThreadPoolWorkItem
    {
        private readonly SparseDistribution _distribution = new();
        private readonly bool _asynchronous;
        private ManualResetValueTaskSourceCore<bool> _source;

        public ConstantExpert(string name, int vocabulary, int seed, bool asynchronous)
        {
            (Expert, _asynchronous) = (ExpertId.Parse(name), asynchronous);
            var toy = new ToyExpert(Expert, new(vocabulary, seed));
            Card = toy.Card;
            var (request, reply) = (new StepRequest(), new StepReply());
            request.Reset(new(1), 1, 0);
            request.Append(1);
            Assert.True(toy.StepAsync(request, reply, CancellationToken.None).IsCompletedSuccessfully);
            _distribution.CopyFrom(reply.Distributions[0]);
        }

        public ExpertId Expert { get; }
        public ModelCard Card { get; }

        public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            reply.Reset(request.Session, request.Turn);
            for (var i = 0; i <= request.Drafts; i++)
                reply.AddDistribution().CopyFrom(_distribution);
            for (var i = 0; i < request.Scores; i++)
                reply.AddScore(-2);
            if (!_asynchronous)
                return default;
            _source.Reset();
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            return new(this, _source.Version);
        }

        public void Release(SessionId session)
        {
        }

        public void Execute() => _source.SetResult(true);
        public void GetResult(short token) => _source.GetResult(token);
        public ValueTaskSourceStatus GetStatus(short token) => _source.GetStatus(token);

        public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            _source.OnCompleted(continuation, state, token, flags);
    }
}
