using System.Text.Json;
using Governance.Workflows.Nodes;
using Mesh.Governance.Canaries;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Microsoft.Extensions.Time.Testing;

namespace Governance.Workflows.Tests.Nodes;

public sealed class FleetReplicasTests
{
    private static readonly Fleet Routers = new("routers", NodeKind.Router, [], DataFormat.Current);
    private static readonly JsonSerializerOptions SnakeCase = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower, IgnoreReadOnlyProperties = true };
    private readonly FakeTimeProvider _time = new();
    private readonly FleetReplicas _replicas;

    public FleetReplicasTests() => _replicas = new(_time);

    [Fact]
    public void The_sessions_of_replicas_add_up_also_over_restarts_and_departures()
    {
        Say("pod-1", "a", Counts(1));
        Say("pod-2", "b", Counts(1));
        Say("pod-2", "b", Counts(2));
        _time.Advance(FleetReplicas.Validity);
        Say("pod-1", "c", Counts(4));
        Assert.Equal(7, _replicas.CanaryOf("routers", "p")!.Candidate.Sessions);
        Assert.Equal(["c"], _replicas.Of("routers").Select(replica => replica.Run));
        Assert.Null(_replicas.CanaryOf("routers", "another"));
    }

    [Fact]
    public void What_a_replica_was_waiting_for_when_it_left_holds_up_nothing()
    {
        Say("pod-1", "a", Counts(0) with { Check = new(false, "Not loaded yet."), Pairs = new(default, default, Waiting: 3) });
        _time.Advance(FleetReplicas.Validity);
        Say("pod-2", "b", Counts(0) with { Check = new(true, "Loaded."), Pairs = new(default, default) });
        var sum = _replicas.CanaryOf("routers", "p")!;
        Assert.Equal((Verdict.Pass, 0), (CanaryJudge.Judge(sum, 4, isLast: false).Verdict, sum.Pairs!.Waiting));
    }

    [Fact]
    public void Reports_are_bounded()
    {
        for (var i = 0; i <= FleetReplicas.MaxReplicas; i++)
            Say($"pod-{i}", $"{i}", null);
        Assert.Equal(FleetReplicas.MaxReplicas, _replicas.Of("routers").Count);
    }

    private static CanaryReport Counts(int sessions) => new("p", ArmReport.Empty with { Sessions = sessions }, ArmReport.Empty with { Sessions = sessions }, "run");

    private void Say(string replica, string run, CanaryReport? canary) => _replicas.Record(Routers,
        new ReplicaReport("lab", replica, run, _time.GetUtcNow().ToUnixTimeMilliseconds(), 1) { Canary = JsonSerializer.SerializeToNode(canary, SnakeCase) }, "p");
}
