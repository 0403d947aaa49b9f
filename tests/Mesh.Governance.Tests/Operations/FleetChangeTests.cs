using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using static Mesh.Governance.Tests.People;

namespace Mesh.Governance.Tests.Operations;

public sealed class FleetChangeTests
{
    private static readonly Fleet Routers = Fleet("routers", NodeKind.Router);
    private static readonly MeshConfiguration WithFleet = Configuration with { Fleets = [Routers] };
    private static readonly string First = Routers.Keys[0], Second = Key("routers", 1).Verifier.Text;

    [Fact]
    public void A_mesh_without_fleets_keeps_its_bytes() =>
        Assert.DoesNotContain("fleet", JsonSerializer.Serialize(Configuration, GovernanceJson.Default.MeshConfiguration));

    [Fact]
    public void A_fleet_is_admitted_and_revoked()
    {
        var change = Change.Of(new AdmitFleet(Routers), Configuration);
        Assert.Equal(["fleets.routers"], change.Diff.Select(field => field.Path));
        var revoked = Change.Of(new RevokeFleet("routers"), change.After).After;
        Assert.Null(revoked.FindFleet("routers"));
    }

    [Fact]
    public void Approvers_are_told_when_a_revocation_leaves_no_router()
    {
        var onlyFleet = Change.Of(new RemoveNode("router-1"), WithFleet).After;
        Assert.Contains("No router remains", Change.Of(new RevokeFleet("routers"), onlyFleet).BlastRadius.Text);
        Assert.DoesNotContain("No router remains", Change.Of(new RevokeFleet("routers"), WithFleet).BlastRadius.Text);
    }

    [Fact]
    public void A_fleet_can_take_the_place_of_the_last_router()
    {
        var ledger = new Chronicle();
        ledger.Apply(Ada, new AdmitFleet(Routers));
        ledger.Apply(Ada, new RemoveNode("router-1"));
        Assert.Empty(ledger.State.Configuration!.RouterKeys("router-1"));
        Assert.Equal([First], ledger.State.Configuration.RouterKeys("routers").Select(key => key.Text));
    }

    [Fact]
    public void A_key_is_replaced_in_two_steps_between_which_both_hold()
    {
        var both = Change.Of(new AddFleetKey("routers", Second), WithFleet).After;
        Assert.Equal([First, Second], both.FindFleet("routers")!.Keys);
        Refused(new AddFleetKey("routers", Key("routers", 2).Verifier.Text), "Remove one first", both);
        Assert.Equal([Second], Change.Of(new RemoveFleetKey("routers", First), both).After.FindFleet("routers")!.Keys);
    }

    [Fact]
    public void A_revocation_waits_for_no_review()
    {
        var ledger = new Chronicle(WithFleet);
        ledger.Apply(Fay, new RevokeFleet("routers"));
        Assert.Equal((Chronicle.Start, null), ((long)ledger.Now, ledger.State.Configuration!.FindFleet("routers")));
    }

    [Fact]
    public void A_format_is_only_raised()
    {
        var raised = Change.Of(new SetFleetFormat("routers", 26), WithFleet);
        Assert.Equal(["fleets.routers.format"], raised.Diff.Select(field => field.Path));
        Refused(new SetFleetFormat("routers", 25), "only be raised", raised.After);
    }

    [Fact]
    public void What_would_make_a_name_or_a_key_mean_two_things_is_refused()
    {
        Refused(new AdmitFleet(Routers with { Keys = [Second] }), "has the name 'routers'");
        Refused(new AdmitFleet(new("worker-1", NodeKind.Worker, [Key("worker-1", 1).Verifier.Text], DataFormat.Fleets)), "has the name 'worker-1'");
        Refused(new AdmitNode(Node("routers", NodeKind.Worker)), "has the name 'routers'");
        Refused(new AdmitFleet(Fleet("ada", NodeKind.Worker)), "the same key");
        Refused(new AdmitFleet(Fleet("sam", NodeKind.Worker)), "has the name 'sam'",
            WithFleet with { Machines = [new("sam", Key("sam", 1).Verifier.Text, [ExpertId.Parse("sam")], Own: false)] });
    }

    [Fact]
    public void A_malformed_fleet_or_a_step_that_leads_nowhere_is_refused()
    {
        var gpus = Fleet("gpus", NodeKind.Worker);
        Refused(new AdmitFleet(gpus with { Role = NodeKind.Governance }), "router or worker");
        Refused(new AdmitFleet(gpus with { Keys = [] }), "one key");
        Refused(new AdmitFleet(gpus with { Keys = [null!] }), "null");
        Refused(new AdmitFleet(gpus with { Keys = ["no key"] }), "note verifier key");
        Refused(new AdmitFleet(gpus with { Keys = [Second] }), "with that name");
        Refused(new AdmitFleet(gpus with { Format = 22 }), "at least 24");
        Refused(new AdmitFleet(Fleet("My.Fleet", NodeKind.Worker)), "A fleet's name");
        Refused(new RevokeFleet("gpus"), "not a fleet");
        Refused(new AddFleetKey("routers", First), "already has this key");
        Refused(new RemoveFleetKey("routers", Second), "does not have this key");
        Refused(new RemoveFleetKey("routers", First), "only key");
        Refused(new AdmitFleet(gpus), "at most 32",
            Configuration with { Fleets = [.. Enumerable.Range(0, ConfigurationCheck.MaxFleets).Select(i => Fleet($"f{i}", NodeKind.Worker))] });
    }

    [Fact]
    public void No_machine_is_invited_under_a_fleets_name()
    {
        var ledger = new Chronicle(WithFleet);
        var invitation = new Invitation(People.Mesh, "ada", "routers", Key("routers", 7).Verifier.Text, Chronicle.Start, Chronicle.Start + 60, Own: false);
        ledger.Refused(ActCode.Conflict, () => ledger.Append(Drafts.Invitation(SignedAct.Sign(invitation, Ada))));
    }

    private static void Refused(Operation operation, string why, MeshConfiguration? before = null) =>
        Assert.Contains(why, Assert.Throws<ActRefusedException>(() => Change.Of(operation, before ?? WithFleet)).Message);
}
