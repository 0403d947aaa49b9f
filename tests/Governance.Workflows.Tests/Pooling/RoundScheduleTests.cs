using System.Collections.Immutable;
using Governance.Workflows.Artifacts;
using Governance.Workflows.Pooling;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Governance.Tiers;

namespace Governance.Workflows.Tests.Pooling;

public sealed class RoundScheduleTests
{
    private const long Day = 86_400, Midnight = 20_000 * Day;

    private static readonly MeshConfiguration Two = new()
    {
        Mesh = "lab",
        Version = 1,
        Routing = new() { Phase = 3 },
        Nodes = [new("a", "", NodeKind.Router), new("b", "", NodeKind.Router, LearningMember: "b")],
    };

    [Fact]
    public void One_round_is_due_in_each_interval()
    {
        var due = Due(State(Two), Midnight + 5)!;
        Assert.Equal(due, Due(State(Two), Midnight + Day - 1));
        Assert.Null(Due(State(Two, due.Operation, ProposalStatus.Approved), Midnight + Day - 1));
        Assert.Equal(Midnight + Day, Due(State(Two, due.Operation, ProposalStatus.Approved), Midnight + Day)?.Created);
    }

    [Fact]
    public void None_is_due_without_phase_3_a_second_member_or_an_interval_or_while_a_pool_waits()
    {
        Assert.Null(Due(State(Two with { Routing = new() { Phase = 2 } }), Midnight));
        Assert.Null(Due(State(Two with { Routing = Two.Routing with { Learning = new() { Expelled = ["b"] } } }), Midnight));
        Assert.Null(RoundSchedule.Due(State(Two), "governance", Midnight, TimeSpan.Zero));
        Assert.Null(Due(State(Two, new SetPool("waiting"), ProposalStatus.Open), Midnight + 3 * Day));
        Assert.NotNull(Due(State(Two, new SetPool("waiting"), ProposalStatus.Rejected), Midnight + 3 * Day));
    }

    [Fact]
    public void Pools_that_wait_or_are_in_force_do_not_make_room_for_other_artifacts() => Assert.Equal(
        ["in force", "waiting"],
        NamedArtifacts.Of(State(Two with { Routing = new() { Learning = new() { Pool = "in force" } } }, new SetPool("waiting"), ProposalStatus.Open)).Order());

    private static Proposal? Due(GovernanceState state, long now) => RoundSchedule.Due(state, "governance", now, TimeSpan.FromDays(1));

    private static GovernanceState State(MeshConfiguration configuration) => GovernanceState.Empty with { Configuration = configuration };

    /// <summary>With a proposal that came ten seconds after midnight.</summary>
    private static GovernanceState State(MeshConfiguration configuration, Operation operation, ProposalStatus status) => State(configuration) with
    {
        Proposals = ImmutableDictionary<string, ProposalState>.Empty.Add(
            "1", new("1", new("lab", "governance", operation, "", 0, 0, ""), Tier.DeployMinor, new("", ""), 1, (Midnight + 10) * 1000, 0) { Status = status }),
    };
}
