using System.Security.Cryptography;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Ledger.Signing;
using static Mesh.Governance.Tests.People;

namespace Mesh.Governance.Tests.State;

public sealed class AuditTests
{
    private static readonly string Root = new('a', 64), Seed = new('b', 64), Draw = Convert.ToHexStringLower(SHA256.HashData(Convert.FromHexString(Seed)));
    private static readonly SigningKey Router = Key("router-1"), Governor = Key("governance");
    private readonly Chronicle _ledger = new();
    private long _created = Chronicle.Start * 1000;

    private AuditReport Report(params AuditFinding[] findings) => new(People.Mesh, "router-1", ++_created, 3, Root, Draw, findings);

    private void Append(AuditReport report, SigningKey? signer = null) => _ledger.Append(Drafts.Audits(SignedAct.Sign(report, signer ?? Router)));

    private static AuditFinding Wrong(string expert) => new(ExpertId.Parse(expert), 1, 40, Breach: true);

    private static QuarantineExpert Quarantine(string expert) => new(ExpertId.Parse(expert), "Audits have shown it.");

    [Fact]
    public void Only_a_router_reports_with_its_own_key_and_later_each_time()
    {
        Append(Report());
        Assert.Equal(3, _ledger.State.Audits["router-1"].Heads);
        _ledger.Refused(ActCode.WrongSignature, () => Append(Report(), Ada));
        _ledger.Refused(ActCode.WrongSignature, () => Append(Report() with { Router = "worker-1" }, Key("worker-1")));
        _ledger.Refused(ActCode.Conflict, () => Append(Report() with { Created = Chronicle.Start * 1000 }));
    }

    [Fact]
    public void Whoever_takes_another_seed_tells_the_one_before()
    {
        Append(Report());
        var next = Report() with { Draw = Root };
        _ledger.Refused(ActCode.Invalid, () => Append(next));
        _ledger.Refused(ActCode.Invalid, () => Append(next with { Seed = Root }));
        Append(next with { Seed = Seed });
        Assert.Equal(Root, _ledger.State.Audits["router-1"].Draw);
    }

    [Fact]
    public void A_lost_seed_is_counted_and_later_seeds_are_still_committed_to_and_revealed()
    {
        var second = new string('c', 64);
        var commitment = Convert.ToHexStringLower(SHA256.HashData(Convert.FromHexString(second)));
        Append(Report());
        _ledger.Refused(ActCode.Invalid, () => Tell(SeedEvent.Next, commitment));
        Tell(SeedEvent.Lost, commitment);
        var loss = _ledger.Entries[^1].Id;
        Tell(SeedEvent.Lost, commitment);
        Append(Report());
        Assert.Equal(new("router-1", Draw, commitment, 1, loss), _ledger.State.Seeds["router-1"]);

        // The seed that was called lost does not get it out of its newer commitment.
        _ledger.Refused(ActCode.Invalid, () => Append(Report() with { Draw = Root, Seed = Seed }));
        _ledger.Refused(ActCode.Invalid, () => Tell(SeedEvent.Revealed, Seed));
        Tell(SeedEvent.Revealed, second);
        _ledger.Refused(ActCode.Invalid, () => Append(Report()));
        Tell(SeedEvent.Next, Root);
        Assert.Equal(new("router-1", Draw, Root, 1, loss), _ledger.State.Seeds["router-1"]);

        void Tell(SeedEvent what, string value) => Append(new SeedReport(what, value).ToReport(People.Mesh, "router-1", ++_created, Draw));
    }

    [Fact]
    public void Governance_quarantines_without_a_vote_what_was_found_wrong_and_nothing_else()
    {
        Append(Report(Wrong("liar")));
        _ledger.Refused(ActCode.UnknownMember, () => _ledger.Propose(Governor, Quarantine("honest")));
        _ledger.Refused(ActCode.UnknownMember, () => _ledger.Propose(Router, Quarantine("liar")));
        _ledger.Refused(ActCode.UnknownMember, () => _ledger.Propose(Governor, new RemoveExpert(ExpertId.Parse("liar"))));

        var proposal = _ledger.Propose(Governor, Quarantine("liar"));
        Assert.Equal(ProposalStatus.Approved, _ledger.State.Find(proposal).Status);
        _ledger.Configure(Stage.Promoted, proposal);
        Assert.Contains(ExpertId.Parse("liar"), _ledger.State.Configuration!.Routing.Experts.Quarantined);
    }

    [Fact]
    public void Who_is_released_by_people_is_held_to_be_honest_until_another_breach()
    {
        Append(Report(Wrong("liar")));
        _ledger.Configure(Stage.Promoted, _ledger.Propose(Governor, Quarantine("liar")));
        _ledger.Apply(Ben, new ReleaseExpert(ExpertId.Parse("liar")));
        Assert.Empty(_ledger.State.Breaches);
        _ledger.Refused(ActCode.UnknownMember, () => _ledger.Propose(Governor, Quarantine("liar")));
        Append(Report(Wrong("liar")));
        _ledger.Propose(Governor, Quarantine("liar"));
    }

    [Fact]
    public void Only_governance_writes_a_router_fleets_chain()
    {
        _ledger.Apply(Ada, new AdmitFleet(Fleet("routers", NodeKind.Router)));
        _ledger.Apply(Ada, new AdmitFleet(Fleet("gpus", NodeKind.Worker)));
        var batch = Report() with { Router = "routers", Governance = "governance" };
        _ledger.Refused(ActCode.WrongSignature, () => Append(batch, Key("routers")));
        _ledger.Refused(ActCode.WrongSignature, () => Append(batch with { Governance = null }, Key("routers")));
        _ledger.Refused(ActCode.WrongSignature, () => Append(batch with { Router = "gpus" }, Governor));
        _ledger.Refused(ActCode.WrongSignature, () => Append(batch with { Router = "router-1" }, Governor));
        Append(batch, Governor);
        _ledger.Refused(ActCode.Invalid, () => Append(batch with { Created = ++_created, Draw = Root }, Governor));
    }

    [Fact]
    public void A_fleets_breach_counts_only_with_the_fresh_report_of_the_replica_that_found_it()
    {
        _ledger.Apply(Ada, new AdmitFleet(Fleet("routers", NodeKind.Router)));
        var batch = SignedAct.Sign(Report(Wrong("liar")) with { Router = "routers", Governance = "governance" }, Governor);
        var found = new ReplicaAudits(People.Mesh, "routers", "pod-1", _created, 0, Root, [Wrong("liar")], Urgent: true);
        _ledger.Refused(ActCode.Invalid, () => _ledger.Append(Drafts.Audits(batch)));
        _ledger.Refused(ActCode.Invalid, () => Tell(found with { Findings = [Wrong("other")] }, Key("routers")));
        _ledger.Refused(ActCode.Late, () => Tell(found with { Created = _created - 3_600_000 }, Key("routers")));
        _ledger.Refused(ActCode.WrongSignature, () => Tell(found, Key("routers", 1)));
        Tell(found, Key("routers"));
        Assert.Equal(["liar"], _ledger.State.Breaches.Keys);

        void Tell(ReplicaAudits evidence, SigningKey key) => _ledger.Append(Drafts.Audits(batch, SignedAct.Sign(evidence, key).Note.ToString()));
    }

    [Fact]
    public void A_fleet_with_the_name_of_a_removed_router_begins_its_own_chain()
    {
        Append(Report());
        _ledger.Apply(Ada, new RemoveNode("router-1"));
        _ledger.Apply(Ada, new AdmitFleet(Fleet("router-1", NodeKind.Router)));
        Append(Report() with { Draw = Root, Governance = "governance" }, Governor);
        Assert.Equal(new("router-1", Root, Root), _ledger.State.Seeds["router-1"]);
    }

    [Fact]
    public void It_is_reported_while_halted_too()
    {
        _ledger.Halt(Fay);
        Append(Report(Wrong("liar")));
        Assert.Single(_ledger.State.Breaches);
    }
}
