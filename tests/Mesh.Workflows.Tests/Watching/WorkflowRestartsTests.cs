using Dapr.Workflow.Wire;
using Mesh.Testing;
using Mesh.Workflows.Watching;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Workflows.Tests.Watching;

public sealed class WorkflowRestartsTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10), EndPatience = TimeSpan.FromSeconds(5);
    private static readonly string[] Again = ["purge w", "start Work w 7"], EndedAgain = ["terminate w", .. Again];
    private readonly TestClock _time = new();
    private readonly Records _records = new();
    private FakeSidecar _sidecar = null!;
    private WorkflowRestarts _restarts = null!;

    public async Task InitializeAsync()
    {
        _sidecar = await FakeSidecar.StartAsync();
        _restarts = new(_sidecar.Client, new(), _time, NullLogger<WorkflowRestarts>.Instance);
    }

    public async Task DisposeAsync() => await _sidecar.DisposeAsync();

    [Fact]
    public async Task One_that_is_lost_is_started()
    {
        _sidecar.Calls.Exists = false;
        Assert.Equal(["start Work w 7"], await LookAsync());
    }

    [Theory, InlineData(OrchestrationStatus.Failed), InlineData(OrchestrationStatus.Terminated)]
    public async Task One_that_failed_is_begun_again_at_once(object status)
    {
        _sidecar.Calls.Status = (OrchestrationStatus)status;
        Assert.Equal(Again, await LookAsync());
    }

    [Fact]
    public async Task One_that_completed_is_begun_again_when_the_records_still_call_for_it()
    {
        _sidecar.Calls.Status = OrchestrationStatus.Completed;
        Assert.Empty(await LookAsync());
        Assert.Empty(await LookAsync(EndPatience));
        Assert.Equal(Again, await LookAsync(TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public async Task One_that_stands_still_is_woken_and_then_begun_again()
    {
        _records.Required = _records.Required with { WakeEvent = "look" };
        Assert.Empty(await LookAsync());
        Assert.Empty(await LookAsync(Patience * 2));
        Assert.Contains(("w", "look"), _sidecar.Calls.Raised);
        Assert.Empty(await LookAsync(Patience));
        Assert.Equal(EndedAgain, await LookAsync(Patience));
        Assert.Equal(2, _records.Stuck);
    }

    [Fact]
    public async Task One_that_listens_to_no_event_is_begun_again_and_gets_its_time_anew()
    {
        Assert.Empty(await LookAsync());
        Assert.Equal(EndedAgain, await LookAsync(Patience * 2));
        Assert.Empty(await LookAsync(Patience));
    }

    [Fact]
    public async Task One_that_gets_on_or_waits_for_people_is_left_alone()
    {
        for (var n = 0; n < 5; n++)
        {
            _records.Required = _records.Required with { Progress = $"{n}" };
            Assert.Empty(await LookAsync(Patience * 2));
        }
        _records.Required = _records.Required with { IsReady = false };
        Assert.Empty(await LookAsync(Patience * 2));
        _records.Required = _records.Required with { IsReady = true };
        Assert.Empty(await LookAsync(Patience));
    }

    [Fact]
    public async Task One_that_never_ends_is_given_up()
    {
        _sidecar.Calls.Status = OrchestrationStatus.Failed;
        _records.Required = _records.Required with { MostRestarts = 2 };
        Assert.Equal(Again, await LookAsync());
        Assert.Equal(Again, await LookAsync());
        Assert.Empty(await LookAsync());
        Assert.Equal(["w"], _records.GivenUp);
    }

    [Fact]
    public async Task What_the_records_call_for_no_more_is_told_once()
    {
        await LookAsync();
        _records.IsDone = true;
        await LookAsync();
        await LookAsync();
        Assert.Equal(["w"], _records.Done);
    }

    [Fact]
    public async Task While_nothing_is_required_it_does_not_ask_until_there_may_be_work()
    {
        using var stop = new CancellationTokenSource();
        _records.IsDone = true;
        var running = new WorkflowRestarts(_sidecar.Client, new(), _time, NullLogger<WorkflowRestarts>.Instance, _records).RunAsync(stop.Token);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(1, _records.Lists);
        _records.Work.SetResult();
        await _time.RunUntilAsync(() => _records.Lists > 1, _ => true);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    /// <returns>What the sidecar was told to do.</returns>
    private async Task<string[]> LookAsync(TimeSpan later = default)
    {
        _time.Advance(later);
        _sidecar.Calls.Orders.Clear();
        await _restarts.LookAsync(_records, default);
        return [.. _sidecar.Calls.Orders];
    }

    private sealed class Records : IRequiredWorkflows
    {
        public RequiredWorkflow Required { get; set; } = new("Work", "w", 7) { Patience = Patience, EndPatience = EndPatience };
        public bool IsDone { get; set; }
        public int Stuck { get; private set; }
        public List<string> GivenUp { get; } = [];
        public List<string> Done { get; } = [];
        public int Lists { get; private set; }
        public TaskCompletionSource Work { get; } = new();

        public Task<IReadOnlyList<RequiredWorkflow>> ListAsync(CancellationToken cancellationToken)
        {
            Lists++;
            return Task.FromResult<IReadOnlyList<RequiredWorkflow>>(IsDone ? [] : [Required]);
        }

        public Task WaitForWorkAsync(CancellationToken cancellationToken) => Work.Task.WaitAsync(cancellationToken);

        public void OnStuck(RequiredWorkflow workflow) => Stuck++;

        public Task GiveUpAsync(RequiredWorkflow workflow, CancellationToken cancellationToken)
        {
            GivenUp.Add(workflow.Id);
            return Task.CompletedTask;
        }

        public Task OnDoneAsync(string id, CancellationToken cancellationToken)
        {
            Done.Add(id);
            return Task.CompletedTask;
        }
    }
}
