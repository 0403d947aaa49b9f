using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;
using Mesh.Ensemble;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Governance.Tiers;
using Mesh.Ledger.Signing;
using static Mesh.Governance.Tests.People;

namespace Mesh.Governance.Tests.State;

public sealed class RollbackTests
{
    private static readonly ExpertId Unix = ExpertId.Parse("unix"), Code = ExpertId.Parse("code");
    private static readonly string Family = new('1', 64);

    /// <summary>The kinds that must come first.</summary>
    private static readonly Dictionary<string, string[]> Earlier = new()
    {
        ["release_expert"] = ["quarantine_expert"],
        ["remove_model"] = ["create_model"],
        ["count_feedback"] = ["ignore_feedback"],
        ["readmit_to_pool"] = ["expel_from_pool"],
        ["revoke_fleet"] = ["admit_fleet"],
        ["add_fleet_key"] = ["admit_fleet"],
        ["remove_fleet_key"] = ["admit_fleet", "add_fleet_key"],
        ["set_fleet_format"] = ["admit_fleet"],
        ["restore_api_key"] = ["revoke_api_key"],
        ["unshare_memories"] = ["share_memories"],
        ["revoke_tools"] = ["grant_tools"],
        ["remove_expert"] = ["admit_expert", "set_replicas", "set_examples", "tune_models"],
    };

    private readonly Chronicle _ledger = new(People.Configuration with
    {
        Routing = new() { Phase = 3, Learning = new() { Pool = new('d', 64) } },
    });

    /// <summary>The others have tests of their own here.</summary>
    public static TheoryData<string> Undoable =>
    [
        .. OperationSamples.ByKind.Where(sample => Change.IsDeployable(sample.Value)).Select(sample => sample.Key)
            .Except(["end_trial", "rollback", "lift_domain", "set_fleet_format"]),
    ];

    private MeshConfiguration Now => _ledger.State.Configuration!;

    [Theory, MemberData(nameof(Undoable))]
    public void Every_kind_of_change_is_undone_and_brought_back_and_a_later_one_stays(string kind)
    {
        foreach (var first in Earlier.GetValueOrDefault(kind, []))
            Apply(Sample(first));
        var later = new SetRateLimit(7, "later");
        var without = Change.Of(later, Now).After;
        var change = Apply(Sample(kind));
        Apply(later);
        var with = Now;

        var rollback = Undo(change);
        Assert.Equal(Values(without), Values(Now));
        Assert.Equal(ProposalStatus.Undone, _ledger.State.Find(change).Status);
        Undo(rollback);
        Assert.Equal(Values(with), Values(Now));
        Assert.Equal(Now, _ledger.Entries.Aggregate(GovernanceState.Empty, (state, entry) => state.Reduce(entry)).Configuration);
    }

    public static TheoryData<int> Pairs => [.. Enumerable.Range(0, Neighbours.Length)];

    private static (Operation First, Operation Second)[] Neighbours =>
    [
        (K(2), new SetEnsemble(new EnsembleSettings { ["mix"] = "geometric" })),
        (K(2) with { Pool = Family }, new SetPhase(2) { Pool = Family }),
        (K(2) with { Pool = Family }, K(3)),
        (new QuarantineExpert(Unix, "Odd."), new QuarantineExpert(Code, "Odd.")),
        (new IgnoreFeedback(100, 200), new IgnoreFeedback(300, 400)),
        (new TuneModels([new(Unix) { ContextLength = 512 }]), new TuneModels([new(Unix) { KeepAliveSeconds = 5 }])),
        (new SetReplicas(Code, 2), new SetReplicas(Unix, 3)),
        (new GrantTools("files", ["*"]), new GrantTools("wiki", ["*"])),
        (new SetRoles("gil", [Role.Deployer]), new RotateKey("gil", Key("gil", generation: 1).Verifier.Text)),
        (new SetRateLimit(5), new RevokeApiKey("ann", "Lost.")),
    ];

    [Theory, MemberData(nameof(Pairs))]
    public void A_later_change_beside_it_stays(int pair)
    {
        var (first, second) = Neighbours[pair];
        var expected = Change.Of(second, Now).After;
        var change = Apply(first);
        Apply(second);
        Undo(change);
        Assert.Equal(Values(expected), Values(Now));
    }

    [Fact]
    public void A_section_that_a_later_change_has_emptied_comes_back()
    {
        Apply(new SetRateLimit(5));
        Apply(new RevokeApiKey("ann", "Lost."));
        var restored = Apply(new RestoreApiKey("ann"));
        Apply(new SetRateLimit(0));
        Undo(restored);
        Assert.Equal(new SecuritySettings { RevokedKeys = ["ann"] }, Now.Security);
    }

    [Fact]
    public void An_overwritten_change_names_the_later_one_until_that_is_rolled_back()
    {
        var (first, second, third) = (Apply(K(2)), Apply(K(3)), Apply(K(2)));
        Assert.Contains($"The later change {third[..8]} has set the same values. Roll that one back first", Refusal(first));
        Undo(third);
        Assert.Contains(second[..8], Refusal(first));
        Undo(second);
        Undo(first);
        Assert.True(Now.Routing.Ensemble.IsEmpty);
    }

    [Fact]
    public void What_is_not_in_effect_or_cannot_be_undone_says_why()
    {
        var open = _ledger.Propose(Dan, K(2));
        Assert.Contains("has not taken effect", Refusal(open));
        _ledger.Withdraw(open, Dan);
        Assert.Contains("is not in effect", Refusal(open));
        Assert.Contains("changed no setting", Refusal(_ledger.Propose(Gil, new SuggestText("Be brief."))));
        Assert.Contains("mesh checks", Refusal(_ledger.Propose(Gil, Sample("add_checks"))));
        Apply(Sample("admit_fleet"));
        Assert.Contains("cannot be lowered", Refusal(Apply(Sample("set_fleet_format"))));
        var rejected = _ledger.Propose(Dan, new RemoveExpert(Unix));
        _ledger.Vote(rejected, Ada, VoteChoice.Reject);
        _ledger.Decide(rejected, Outcome.Rejected);
        Assert.Contains("lifting that cannot be undone", Refusal(Apply(new LiftDomain(Domain.Experts))));

        var tried = _ledger.Approve(Dan, K(3));
        _ledger.Configure(Stage.Canary, tried);
        Assert.Contains("canary is still trying it", Refusal(tried));
        _ledger.Configure(Stage.Promoted, tried);
        var rollback = Undo(tried);
        Assert.Contains($"already undone by {rollback[..8]}", Refusal(tried));
        var halted = Apply(K(4));
        HaltAndResume();
        Assert.Contains("already undone by a halt", Refusal(halted));
    }

    [Theory]
    [InlineData("quarantine_expert", "release_expert"), InlineData("expel_from_pool", "readmit_to_pool")]
    [InlineData("revoke_member", "add_member"), InlineData("admit_fleet", "admit_fleet")]
    [InlineData("revoke_fleet", "admit_fleet"), InlineData("remove_fleet_key", "add_fleet_key"), InlineData("revoke_tools", "grant_tools")]
    [InlineData("revoke_api_key", "restore_api_key"), InlineData("release_expert", "release_expert")]
    public void It_asks_as_much_as_the_stricter_of_the_change_and_its_reverse(string kind, string stricter)
    {
        foreach (var first in Earlier.GetValueOrDefault(kind, []))
            Apply(Sample(first));
        var change = Apply(Sample(kind));
        var (row, expected) = (TierTable.Of(RollbackEntries.Of(_ledger.State, change)), TierTable.Of(Sample(stricter)));
        Assert.Equal((expected.Tier, expected.Domain), (row.Tier, row.Domain));
        Assert.Equal(expected.Proposers, row.Proposers);
    }

    [Fact]
    public void A_change_with_text_from_outside_is_undone_at_its_raised_tier_and_no_other()
    {
        var signed = SignedAct.Sign(_ledger.Draft(Dan, new SetRateLimit(5)) with { Label = Label.External }, Dan);
        _ledger.Append(Drafts.Proposal(signed));
        Pass(signed.Hash);
        var rollback = RollbackEntries.Of(_ledger.State, signed.Hash);
        Assert.Equal(Tier.DeployMajor, TierTable.Of(rollback).Tier);
        Rollback[] untrue =
            [rollback with { Tier = Tier.DeployMinor }, rollback with { Original = K(2) }, rollback with { Restores = true }];
        foreach (var forged in untrue)
            _ledger.Refused(ActCode.Invalid, () => _ledger.Propose(Dan, forged));
        _ledger.Refused(ActCode.WrongRole, () => _ledger.Propose(Gil, rollback));
        var open = _ledger.Propose(Dan, rollback);
        _ledger.Refused(ActCode.NotApproved, () => _ledger.Configure(Stage.Promoted, open));
    }

    [Fact]
    public void A_member_has_no_vote_on_undoing_their_own_admission()
    {
        var added = Apply(Sample("add_member"));
        var rollback = _ledger.Propose(Ada, RollbackEntries.Of(_ledger.State, added));
        Assert.Equal("hal", _ledger.State.Find(rollback).Parties.Subject);
    }

    [Fact]
    public void It_cannot_leave_the_mesh_without_an_admin()
    {
        var promoted = Apply(new SetRoles("gil", [Role.Admin]));
        Apply(new SetRoles("ada", [Role.Approver]));
        Assert.Contains("admin", Refusal(promoted));
    }

    [Fact]
    public void A_halt_does_not_bring_back_what_was_rolled_back()
    {
        var admitted = Apply(Sample("admit_expert"));
        string[] last = [Apply(K(2)), Apply(K(3)), Apply(K(4))];
        Undo(admitted);
        Assert.Equal(last.Reverse(), _ledger.State.UndoneByHalt);
        HaltAndResume();
        Assert.Empty(Now.Routing.Experts.Admitted);
        Assert.True(Now.Routing.Ensemble.IsEmpty);
    }

    [Fact]
    public void A_halt_undoes_what_a_rollback_brought_back_and_still_names_it_afterwards()
    {
        var restored = Undo(Undo(Apply(Sample("admit_expert"))));
        _ledger.Configure(Stage.HaltUndo, _ledger.Halt(Fay));
        Assert.Empty(Now.Routing.Experts.Admitted);
        Assert.Equal([restored], _ledger.State.UndoneByHalt);
    }

    [Fact]
    public void The_end_of_a_trial_can_be_undone()
    {
        var trial = _ledger.Apply(Dan, new SetVoters([Unix]), trial: true);
        var end = _ledger.Propose(Dan, new EndTrial(trial));
        _ledger.Configure(Stage.Promoted, end);
        Undo(end);
        Assert.Equal([Unix], Now.Voters);
    }

    [Fact]
    public void The_sessions_of_a_running_canary_lose_the_change_too()
    {
        var admitted = Apply(Sample("admit_expert"));
        var tried = _ledger.Approve(Dan, K(2));
        _ledger.Configure(Stage.Canary, tried);
        Undo(admitted);
        Assert.Empty(Now.Canary!.Routing.Experts.Admitted);
        Assert.Equal(K(2).Ensemble, Now.Canary.Routing.Ensemble);
    }

    private static SetEnsemble K(int k) => new(new EnsembleSettings { ["k"] = k });

    private static Operation Sample(string kind) => OperationSamples.ByKind[kind] switch
    {
        PromoteValue promotion => promotion with { Until = Chronicle.Start + 86_400 },
        SetPool => new SetPool(),
        RotateKey => new RotateKey("gil", Key("gil", generation: 1).Verifier.Text),
        var sample => sample,
    };

    /// <summary>What nodes obey, whichever form stores it.</summary>
    private static string Values(MeshConfiguration stored) => JsonSerializer.Serialize(stored with
    {
        Version = 0,
        Voted = stored.Settings,
        Labels = new() { Promotions = stored.Promotions },
        Fleets = stored.Fleets ?? [],
        Extensions = null,
    }, GovernanceJson.Default.MeshConfiguration) + string.Join(' ', ToolGrants.In(stored));

    private string Apply(Operation operation)
    {
        var proposer = new[] { Dan, Ada }.First(key => TierTable.Of(operation).MayPropose(Now.Find(key.Name)!));
        var hash = _ledger.Propose(proposer, operation);
        Pass(hash);
        return hash;
    }

    private void Pass(string hash)
    {
        foreach (var voter in (SigningKey[])[Ada, Ben, Cam, Key("hal")])
            if (Now.Find(voter.Name) is { } member && Approvals.MayVote(member, _ledger.State.Find(hash).Parties))
                _ledger.Vote(hash, voter);
        _ledger.Now = Math.Max(_ledger.Now, _ledger.State.Find(hash).ReviewEnds / 1000.0);
        _ledger.Decide(hash, Outcome.Approved);
        if (TierTable.NeedsCanary(_ledger.State.Find(hash).Act.Operation))
            _ledger.Configure(Stage.Canary, hash);
        _ledger.Configure(Stage.Promoted, hash);
    }

    private string Undo(string hash) => Apply(RollbackEntries.Of(_ledger.State, hash));

    private string Refusal(string hash) =>
        Assert.Throws<ActRefusedException>(() => _ledger.State.ChangeOf(RollbackEntries.Of(_ledger.State, hash))).Message;

    private void HaltAndResume()
    {
        var halt = _ledger.Halt(Fay);
        _ledger.Configure(Stage.HaltUndo, halt);
        _ledger.Resume([halt], Ada, Ben);
    }
}
