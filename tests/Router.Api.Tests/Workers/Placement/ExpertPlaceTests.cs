using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;
using Mesh.Testing;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Workers.Placement;

namespace Router.Api.Tests.Workers.Placement;

/// <summary>The test takes the supervisor's part, and says what the actors answer.</summary>
public sealed class ExpertPlaceTests : IAsyncLifetime, IWorkerActors
{
    private static readonly WorkerProfile Cpu = new("cpu", "cpu", new(Hardware.Cpu, []), new("cpu", 100));
    private static readonly WorkerProfile Gpu = new("gpu", "gpu", new("cuda", [new("GPU0", "a GPU", 24, 24, false)]), new("gpu", 100, 24));
    private static readonly ExpertId A = ExpertId.Parse("a");
    private static readonly Download Failed = new(0, 0, "There is no network.");

    private readonly FakeTimeProvider _time = new();
    private readonly Residency _residency;
    private readonly Placer _placer;
    private readonly ConcurrentDictionary<ReplicaId, string?> _pins = [];
    private readonly ConcurrentQueue<string> _calls = [];
    private WorkerProfile[] _workers = [];
    private Func<ExpertStatus> _there = () => On(Gpu, ExpertState.Unloaded);

    public ExpertPlaceTests()
    {
        _residency = new(_time);
        _placer = new(this, _residency, _time);
    }

    private string? Pinned => _pins.GetValueOrDefault(new(A));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _placer.Workers.StopAsync();
        _residency.Dispose();
    }

    [Fact]
    public async Task A_worker_that_is_there_but_keeps_failing_loses_the_expert_to_its_twin()
    {
        await ListAsync(Cpu, Gpu, Gpu with { Key = "twin", Name = "twin" });
        using var place = await AddAsync(A);
        var first = Pinned;

        for (var i = 0; i < 5; i++)
        {
            place.Doubt();
            Assert.False(await place.ChooseAsync(default));
        }
        _time.Advance(TimeSpan.FromSeconds(5));
        place.Doubt();
        await place.ChooseAsync(default);

        Assert.Equal(first == "gpu" ? "twin" : "gpu", Pinned);
    }

    [Fact]
    public async Task A_download_that_fails_is_tried_on_another_worker()
    {
        await ListAsync(Cpu, Gpu);
        using var place = await AddAsync(A);

        Assert.True(await place.TryElsewhereAsync(On(Gpu, ExpertState.Loading) with { Model = null, Download = Failed }, default));
        Assert.Equal("cpu", Pinned);
    }

    [Fact]
    public async Task Downloads_are_spread_over_equal_workers_but_not_to_a_smaller_one()
    {
        await ListAsync(Cpu with { Key = "small", Memory = new("small", 10) }, Cpu, Cpu with { Key = "other", Memory = new("other", 100) });

        for (var i = 0; i < 8; i++)
            await AddAsync(ExpertId.Parse($"e{i}"));

        Assert.Equal([4, 4], _pins.Values.CountBy(worker => worker!).Select(count => count.Value));
    }

    [Fact]
    public async Task A_move_outlasts_a_call_that_times_out_but_not_a_long_silence()
    {
        using var place = await MovingAsync();
        _there = () => throw new ExpertUnreachableException(A, "It is busy.");

        await place.ImproveAsync(On(Cpu, ExpertState.Ready), default);
        Assert.DoesNotContain("leave gpu", _calls);

        _time.Advance(TimeSpan.FromMinutes(2));
        await place.ImproveAsync(On(Cpu, ExpertState.Ready), default);
        Assert.Contains("leave gpu", _calls);
    }

    [Fact]
    public async Task A_move_gives_its_memory_to_a_request_even_if_it_takes_no_further_step()
    {
        using var place = await MovingAsync();
        var large = On(Gpu, ExpertState.Unloaded, bytes: 95) with { Id = ExpertId.Parse("large") };
        _residency.Add(large.Id, null).Report(large);

        using var request = _residency.Hold([large.Id], 0, null);
        Assert.False(request.IsGranted);

        await Eventually.HoldsAsync(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(5));
            return request.IsGranted;
        });
    }

    [Fact]
    public async Task A_replica_waits_until_there_is_another_worker_and_the_loaded_one_stays_where_it_is()
    {
        await ListAsync(Cpu);
        var (id, other) = (ExpertId.Parse("a.2"), Cpu with { Key = "other", Name = "other", Memory = new("other", 100) });
        using var first = await AddAsync(A, On(Cpu, ExpertState.Ready));
        await first.TryElsewhereAsync(On(Cpu, ExpertState.Ready), default);
        var resident = _residency.Add(id, null, A);
        using var second = _placer.Add(new() { Id = id, ReplicaOf = A, ModelPath = "hf:some/a" }, new(id), resident);

        await second.ChooseAsync(default);
        resident.Report(On(Cpu, ExpertState.Unloaded));
        Assert.Equal((true, false), (resident.IsSurplus, resident.IsIn));

        await ListAsync(Cpu, other);
        Assert.True(await second.ChooseAsync(default));
        resident.Report(On(other, ExpertState.Unloaded));
        await first.ChooseAsync(default);
        Assert.Equal(("cpu", "other", true), (Pinned, _pins[new(id)], resident.IsIn));
    }

    [Fact]
    public void A_refusal_outlasts_the_success_of_a_twin()
    {
        var (refusals, twin) = (new Refusals(_time), Cpu with { Key = "twin" });

        refusals.Add(twin);
        Assert.Equal(["cpu", "twin"], refusals.Among([Cpu, twin]));
        refusals.Forget(Cpu);
        Assert.Equal(["twin"], refusals.Among([Cpu, twin]));
    }

    Task<WorkerProfile[]> IWorkerActors.ListAsync(CancellationToken cancellationToken) => Task.FromResult(_workers);

    Task<WorkerProfile> IWorkerActors.ProfileAsync(string worker, CancellationToken cancellationToken) => Task.FromResult(_workers.Single(w => w.Key == worker));

    string? IWorkerActors.PinOf(ReplicaId replica) => _pins.GetValueOrDefault(replica);

    void IWorkerActors.Pin(ReplicaId replica, string? worker) => _pins[replica] = worker;

    Task<ExpertStatus> IWorkerActors.GiveAsync(string? worker, ReplicaId replica, string method, ExpertSpec spec, CancellationToken cancellationToken) =>
        Task.FromResult(method == ExpertActorContract.Configure ? On(Gpu, ExpertState.Loading) : _there());

    Task<ExpertStatus> IWorkerActors.DescribeAsync(string? worker, ReplicaId replica, CancellationToken cancellationToken) => Task.FromResult(_there());

    Task IWorkerActors.LeaveAsync(string? worker, ReplicaId replica, CancellationToken cancellationToken)
    {
        _calls.Enqueue($"leave {worker}");
        return Task.CompletedTask;
    }

    private static ExpertStatus On(WorkerProfile worker, ExpertState state, long bytes = 10) => new()
    {
        Id = A,
        State = state,
        Worker = worker.Name,
        Memory = worker.Memory,
        Model = new()
        {
            Name = "a",
            ModelPath = "a",
            TokenizerFingerprint = "",
            VocabularySize = 2,
            ContextLength = 60,
            Parameters = 1,
            MemoryBytes = bytes,
            TokensPerSecond = 0,
            PromptTokensPerSecond = 0,
        },
    };

    private Task ListAsync(params WorkerProfile[] workers)
    {
        _workers = workers;
        return _placer.Workers.RefreshAsync();
    }

    private async Task<ExpertPlace> AddAsync(ExpertId id, ExpertStatus? status = null)
    {
        var resident = _residency.Add(id, null);
        if (status is not null)
            resident.Report(status);
        var place = _placer.Add(new() { Id = id, ModelPath = $"hf:some/{id}" }, new(id), resident);
        await place.ChooseAsync(default);
        return place;
    }

    /// <summary>An expert that is ready on the CPU and loads on the GPU.</summary>
    private async Task<ExpertPlace> MovingAsync()
    {
        await ListAsync(Cpu, Gpu);
        var place = await AddAsync(A, On(Cpu, ExpertState.Ready));
        _pins[new(A)] = "cpu";
        await place.ImproveAsync(On(Cpu, ExpertState.Ready), default);
        Assert.True(place.IsLoadingElsewhere);
        return place;
    }
}
