using Dapr.Conformance.Tests.Workflows.Hosting;
using Dapr.Workflow;
using Grpc.Core;

namespace Dapr.Conformance.Tests.Workflows;

public abstract class LifeFacts(WorkflowSite site) : WorkflowTest(site)
{
    [SkippableFact]
    public async Task An_unknown_id_does_not_exist()
    {
        var state = await Client.GetWorkflowStateAsync(NewId());
        Assert.Equal((false, false, WorkflowRuntimeStatus.Unknown), (state.Exists, state.IsWorkflowRunning, state.RuntimeStatus));
    }

    [SkippableFact]
    public async Task A_running_workflow_shows_its_status()
    {
        var before = DateTimeOffset.UtcNow;
        var id = await Client.ScheduleNewWorkflowAsync("Count", NewId(), 3);
        var state = await Client.WaitForWorkflowStartAsync(id, true, Deadline.Soon);
        Assert.True(state is { Exists: true, IsWorkflowRunning: true, RuntimeStatus: WorkflowRuntimeStatus.Running });
        Assert.Equal(3, (await UntilAsync(id, s => s.ReadCustomStatusAs<int?>() is not null)).ReadCustomStatusAs<int>());
        Assert.InRange(state.CreatedAt, before.AddSeconds(-1), DateTimeOffset.UtcNow.AddSeconds(5));
        await Client.TerminateWorkflowAsync(id);
    }

    [SkippableFact]
    public async Task Payloads_are_left_out_when_not_asked_for()
    {
        var id = await Client.ScheduleNewWorkflowAsync("FailOnce", NewId(), "broken");
        await EndAsync(id);
        var state = await Client.GetWorkflowStateAsync(id, false);
        Assert.Equal(WorkflowRuntimeStatus.Failed, state.RuntimeStatus);
        Assert.Null(state.FailureDetails);
        Assert.Null(state.ReadInputAs<string>());
    }

    [SkippableFact]
    public async Task A_live_id_cannot_be_used_again()
    {
        var id = await Client.ScheduleNewWorkflowAsync("Count", NewId(), 0);
        var e = await Assert.ThrowsAsync<RpcException>(() => Client.ScheduleNewWorkflowAsync("Count", id, 0));
        Assert.Contains("already exists", e.Status.Detail);
        await Client.TerminateWorkflowAsync(id);
    }

    [SkippableFact]
    public async Task An_ended_id_is_used_again()
    {
        var id = await Client.ScheduleNewWorkflowAsync("Chain", NewId(), 1);
        Assert.Equal(8, Completed<int>(await EndAsync(id)));
        await Client.ScheduleNewWorkflowAsync("Chain", id, 2);
        Assert.Equal(16, Completed<int>(await EndAsync(id)));
    }

    [SkippableFact]
    public async Task An_illegal_id_is_refused() =>
        await Assert.ThrowsAsync<RpcException>(() => Client.ScheduleNewWorkflowAsync("Chain", "a/b||c", 1));

    [SkippableFact]
    public async Task A_workflow_can_start_later()
    {
        // The near start may be past before a busy machine looks, so a far one shows the waiting.
        var far = await Client.ScheduleNewWorkflowAsync("Chain", NewId(), 1, DateTimeOffset.UtcNow.AddHours(1));
        var id = await Client.ScheduleNewWorkflowAsync("Chain", NewId(), 1, DateTimeOffset.UtcNow.AddSeconds(3));
        Assert.Equal(8, Completed<int>(await EndAsync(id)));
        Assert.Equal(WorkflowRuntimeStatus.Pending, (await Client.GetWorkflowStateAsync(far)).RuntimeStatus);
    }

    [SkippableFact]
    public async Task An_event_starts_a_workflow_that_was_to_start_later()
    {
        var id = await Client.ScheduleNewWorkflowAsync("Collect", NewId(), new[] { "now" }, DateTimeOffset.UtcNow.AddHours(1));
        await Client.RaiseEventAsync(id, "now", "early");
        Assert.Equal("early", Completed<string>(await EndAsync(id)));
    }

    [SkippableFact]
    public async Task A_suspended_workflow_keeps_events_until_it_resumes()
    {
        var id = await Client.ScheduleNewWorkflowAsync("Collect", NewId(), new[] { "a", "b" });
        await Client.SuspendWorkflowAsync(id, "wait");
        await Client.RaiseEventAsync(id, "a", "1");
        await Client.RaiseEventAsync(id, "b", "2");
        await UntilAsync(id, s => s.RuntimeStatus == WorkflowRuntimeStatus.Suspended);
        await Client.ResumeWorkflowAsync(id, "go");
        Assert.Equal("1,2", Completed<string>(await EndAsync(id)));
    }

    [SkippableFact]
    public async Task A_suspended_workflow_can_be_terminated()
    {
        Skip.If(Site is DaprdSite, "daprd 1.16 ends it but shows SUSPENDED for ever, and the call to terminate never returns.");
        var id = await Client.ScheduleNewWorkflowAsync("Count", NewId(), 0);
        await Client.SuspendWorkflowAsync(id);
        await Client.TerminateWorkflowAsync(id, "enough");
        var state = await EndAsync(id);
        Assert.Equal(WorkflowRuntimeStatus.Terminated, state.RuntimeStatus);
        Assert.Equal("enough", state.ReadOutputAs<string>());
    }

    [SkippableFact]
    public async Task Termination_reaches_all_descendants()
    {
        var ids = Enumerable.Range(0, 3).Select(_ => NewId()).ToArray();
        var root = await Client.ScheduleNewWorkflowAsync("Parent", NewId(), ids);
        await UntilAsync(ids[2], s => s.RuntimeStatus == WorkflowRuntimeStatus.Running);
        await Client.TerminateWorkflowAsync(root, "all of you");
        foreach (var id in ids.Prepend(root))
            Assert.Equal(WorkflowRuntimeStatus.Terminated, (await EndAsync(id)).RuntimeStatus);
    }

    [SkippableFact]
    public async Task Purge_deletes_an_ended_workflow_and_its_descendants()
    {
        var ids = Enumerable.Range(0, 2).Select(_ => NewId()).ToArray();
        var root = await Client.ScheduleNewWorkflowAsync("Parent", NewId(), ids);
        await UntilAsync(ids[1], s => s.RuntimeStatus == WorkflowRuntimeStatus.Running);
        await Client.RaiseEventAsync(ids[1], "end", "leaf");
        Assert.Equal($"{root}>{ids[0]}>leaf", Completed<string>(await EndAsync(root)));
        Assert.True(await Client.PurgeInstanceAsync(root));
        foreach (var id in ids.Prepend(root))
            Assert.False((await Client.GetWorkflowStateAsync(id)).Exists);
        await Assert.ThrowsAsync<RpcException>(() => Client.PurgeInstanceAsync(root));
    }

    [SkippableFact]
    public async Task A_running_workflow_is_not_purged()
    {
        var id = await Client.ScheduleNewWorkflowAsync("Count", NewId(), 0);
        await Assert.ThrowsAsync<RpcException>(() => Client.PurgeInstanceAsync(id));
        Assert.True((await Client.GetWorkflowStateAsync(id)).IsWorkflowRunning);
        await Client.TerminateWorkflowAsync(id);
    }

    [SkippableFact]
    public async Task A_failed_child_fails_its_caller() => Assert.Contains("broken", await ResultAsync<string>("CatchChild", "broken"));

    [SkippableFact]
    public async Task Children_without_ids_run_side_by_side() => Assert.Equal(8 * 45, await ResultAsync<int>("Children", 10));

    [SkippableFact]
    public async Task Continue_as_new_runs_many_generations() => Assert.Equal(42, await ResultAsync<int>("Loop", 25));

    [SkippableTheory, InlineData("suspend"), InlineData("resume"), InlineData("terminate")]
    public async Task Steering_an_unknown_workflow_is_an_error(string verb) => await Assert.ThrowsAsync<RpcException>(() => verb switch
    {
        "suspend" => Client.SuspendWorkflowAsync(NewId()),
        "resume" => Client.ResumeWorkflowAsync(NewId()),
        _ => Client.TerminateWorkflowAsync(NewId()),
    });
}

[Collection(DaprdSite.Name)]
public sealed class LifeFactsOnDaprd(DaprdSite site) : LifeFacts(site);

[Collection(EmbeddedSite.Name)]
public sealed class LifeFactsEmbedded(EmbeddedSite site) : LifeFacts(site);
