using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Queueing;
using Mesh.Simulation.Experts;

namespace Mesh.Pools.Tests.Queueing;

public sealed class GenerationQueueTests : IHaltSwitch, IDisposable
{
    private static readonly QueueLimits Growing = new(16, 64, TimeSpan.FromMinutes(1), 0.1) { ConcurrentGrows = true, QueuedGrows = true };
    private static readonly ToyExpert Toy = new(ExpertId.Parse("toy"), new(16, 1), contextLength: 64, entries: 8);
    private readonly Shutdown _shutdown = new(TimeSpan.Zero, TimeProvider.System, default);
    private readonly SimulatedPool _pool = new();

    bool IHaltSwitch.MaySpeak => true;

    CancellationToken IHaltSwitch.Halted => default;

    public void Dispose() => _shutdown.Dispose();

    [Theory]
    [InlineData(0, 0, 16, 64)]
    [InlineData(15, 1, 16, 64)]
    [InlineData(2, 3, 48, 192)]
    [InlineData(280, 1, 560, 2048)]
    [InlineData(1, 1000, 1024, 2048)]
    public void The_limits_follow_the_ready_replicas(int experts, int replicas, int running, int waiting)
    {
        using var queue = Create(Growing);
        Set(experts, replicas);

        Assert.Equal((running, waiting), (queue.Limits.MaxConcurrent, queue.Limits.MaxQueued));
    }

    [Fact]
    public void A_limit_that_is_set_stays_and_replicas_that_answer_only_by_name_add_nothing()
    {
        using GenerationQueue set = Create(Growing with { ConcurrentGrows = false }), shortQueue = Create(Growing with { QueuedGrows = false });
        Set(1, 2);
        _pool.Peers = _pool.Peers.Add(new(Toy.Card, Toy) { Id = _pool.Peers[0].Id, OnlyByName = true });

        Assert.Equal((16, 64, 32, 64), (set.Limits.MaxConcurrent, set.Limits.MaxQueued, shortQueue.Limits.MaxConcurrent, shortQueue.Limits.MaxQueued));
    }

    [Fact]
    public async Task A_waiting_request_starts_when_a_replica_comes()
    {
        using var queue = Create(Growing);
        using var running = await queue.EnterAsync(16, default);
        var waiting = queue.EnterAsync(8, default);
        Assert.Equal(8, queue.Waiting);

        Set(1, 2);

        using var started = await waiting;
        Assert.Equal((24, 0), (queue.Running, queue.Waiting));
    }

    [Fact]
    public async Task When_replicas_go_running_requests_finish_and_none_waits_for_more_slots_than_there_are()
    {
        using var queue = Create(Growing with { MaxQueued = 10 });
        Set(1, 2);
        var running = await queue.EnterAsync(32, default);
        var large = queue.EnterAsync(20, default);
        Assert.Contains("At most 32 run", (await Assert.ThrowsAsync<ApiException>(() => queue.EnterAsync(1, default))).Message);

        Set(1, 1);
        Assert.Equal((32, 16), (queue.Running, queue.Limits.MaxConcurrent));
        running.Dispose();

        (await large).Dispose();
        Assert.Equal((0, 0), (queue.Running, queue.Waiting));
    }

    [Fact]
    public async Task A_request_that_gives_up_lets_the_next_one_start()
    {
        using var queue = Create(Growing);
        using var running = await queue.EnterAsync(15, default);
        using var cancel = new CancellationTokenSource();
        var (first, next) = (queue.EnterAsync(2, cancel.Token), queue.EnterAsync(1, default));
        Assert.False(next.IsCompleted);

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        (await next).Dispose();
    }

    private GenerationQueue Create(QueueLimits limits) => new(limits, new(limits, TimeProvider.System), _shutdown, this, TimeProvider.System, _pool);

    private void Set(int experts, int replicas) =>
        _pool.Peers = [.. Enumerable.Range(0, experts * replicas).Select(i => new ExpertPeer(Toy.Card, Toy) { Id = ExpertId.Parse($"e{i % experts}") })];
}
