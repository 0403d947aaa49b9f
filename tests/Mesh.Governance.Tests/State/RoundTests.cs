using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Ledger.Signing;
using static Mesh.Governance.Tests.People;

namespace Mesh.Governance.Tests.State;

public sealed class RoundTests
{
    private static readonly SigningKey Service = Key("governance");
    private static readonly string First = new('1', 64), Second = new('2', 64);
    private readonly Chronicle _ledger = new(Configuration with { Routing = new() { Phase = 3 } });

    private LearningSettings? Learning => _ledger.State.Configuration!.Routing.Learning;

    [Fact]
    public void Governance_proposes_the_pool_of_a_round_and_people_and_a_canary_decide()
    {
        var pool = _ledger.Propose(Service, new SetPool(First, _ledger.Propose(Service, new StartRound())));
        _ledger.Vote(pool, Ada);
        _ledger.Refused(ActCode.NotApproved, () => _ledger.Decide(pool, Outcome.Approved));
        _ledger.Vote(pool, Ben);
        _ledger.Decide(pool, Outcome.Approved);
        _ledger.Refused(ActCode.NotApproved, () => _ledger.Configure(Stage.Promoted, pool));
        _ledger.Configure(Stage.Canary, pool);
        _ledger.Configure(Stage.Promoted, pool);
        Assert.Equal(First, Learning!.Pool);
    }

    [Fact]
    public void A_new_pool_comes_from_governance_and_a_round_alone()
    {
        var round = _ledger.Propose(Dan, new StartRound());
        _ledger.Refused(ActCode.WrongRole, () => _ledger.Propose(Dan, new SetPool(First, round)));
        _ledger.Refused(ActCode.Invalid, () => _ledger.Propose(Dan, new SetPool(First)));
        _ledger.Refused(ActCode.UnknownMember, () => _ledger.Propose(Key("router-1"), new SetPool(First, round)));
        _ledger.Refused(ActCode.UnknownMember, () => _ledger.Propose(Key("governance", generation: 1), new SetPool(First, round)));
        _ledger.Refused(ActCode.UnknownMember, () => _ledger.Propose(Service, new ExpelFromPool("lab", "Why not.")));
        var text = _ledger.Propose(Dan, new SuggestText("No round."));
        _ledger.Refused(ActCode.Invalid, () => _ledger.Propose(Service, new SetPool(First, text)));
    }

    [Fact]
    public void A_round_has_one_pool_and_one_pool_waits_at_a_time()
    {
        var (round, other) = (_ledger.Propose(Dan, new StartRound()), _ledger.Propose(Dan, new StartRound()));
        var pool = _ledger.Approve(Service, new SetPool(First, round));
        _ledger.Refused(ActCode.Conflict, () => _ledger.Propose(Dan, new StartRound()));
        _ledger.Refused(ActCode.Conflict, () => _ledger.Propose(Service, new SetPool(Second, other)));
        _ledger.Report(pool, failed: true);
        _ledger.Refused(ActCode.Conflict, () => _ledger.Propose(Service, new SetPool(Second, round)));
        Assert.Equal(pool, _ledger.State.PoolOf(round)!.Hash);
    }

    [Fact]
    public void There_is_no_round_outside_phase_3()
    {
        var round = _ledger.Propose(Dan, new StartRound());
        _ledger.Apply(Dan, new SetPhase(2));
        _ledger.Refused(ActCode.Invalid, () => _ledger.Propose(Dan, new StartRound()));
        _ledger.Refused(ActCode.Invalid, () => _ledger.Propose(Service, new SetPool(First, round)));
    }

    [Fact]
    public void People_go_back_to_an_earlier_pool_or_to_none_without_a_canary()
    {
        Round(First);
        Round(Second);
        _ledger.Configure(Stage.Promoted, _ledger.Approve(Dan, new SetPool(First)));
        Assert.Equal(First, Learning!.Pool);
        _ledger.Configure(Stage.Promoted, _ledger.Approve(Dan, new SetPool()));
        Assert.Null(Learning);
    }

    [Fact]
    public void An_expulsion_holds_at_once_also_in_a_canary_and_until_the_member_is_readmitted()
    {
        var pool = _ledger.Approve(Service, new SetPool(First, _ledger.Propose(Dan, new StartRound())));
        _ledger.Configure(Stage.Canary, pool);
        _ledger.Apply(Fay, new ExpelFromPool("lab", "It votes at random."));
        Assert.Equal(new() { Pool = First, Expelled = ["lab"] }, _ledger.State.Configuration!.Canary!.Routing.Learning);
        _ledger.Configure(Stage.Promoted, pool);
        Assert.True(Learning!.HasExpelled("lab"));
        _ledger.Apply(Dan, new ReadmitToPool("lab"));
        Assert.Equal(new() { Pool = First }, Learning);
    }

    [Fact]
    public void A_halt_takes_rounds_back_and_leaves_expulsions()
    {
        Round(First);
        _ledger.Apply(Fay, new ExpelFromPool("lab", "It votes at random."));
        _ledger.Configure(Stage.HaltUndo, _ledger.Halt(Fay));
        Assert.Equal(new() { Expelled = ["lab"] }, Learning);
        _ledger.Refused(ActCode.Halted, () => _ledger.Propose(Service, new StartRound()));
    }

    [Fact]
    public void Names_are_checked()
    {
        _ledger.Refused(ActCode.Invalid, () => _ledger.Propose(Dan, new ExpelFromPool("No Name", "Why.")));
        _ledger.Refused(ActCode.Invalid, () => _ledger.Propose(Dan, new ReadmitToPool("lab")));
        _ledger.Refused(ActCode.Invalid, () => _ledger.Propose(Ada, new AdmitNode(Node("router-2", NodeKind.Router) with { LearningMember = "No Name" })));
        _ledger.Refused(ActCode.Invalid, () => _ledger.Propose(Ada, new AdmitNode(Node("worker-2", NodeKind.Worker) with { LearningMember = "lab" })));
    }

    private void Round(string pool) => _ledger.Apply(Service, new SetPool(pool, _ledger.Propose(Dan, new StartRound())));
}
