using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;
using Mesh.Governance.Acts;
using Mesh.Governance.Checks;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using static Mesh.Governance.Tests.People;

namespace Mesh.Governance.Tests.State;

public sealed class CheckTests
{
    private static readonly ExpertId A = ExpertId.Parse("a");
    private readonly Chronicle _ledger = new();

    [Fact]
    public void Any_member_adds_checks_at_once_but_removing_them_takes_an_approver()
    {
        var added = _ledger.Propose(Gil, Set(1));
        Assert.Equal(new CheckSet(Set(1).Hash, "ours", 10, "gil", Chronicle.Start), Assert.Single(_ledger.State.Checks));
        Assert.Equal((ProposalStatus.Promoted, 1), (_ledger.State.Find(added).Status, _ledger.State.Configuration!.Version));

        var removal = _ledger.Propose(Gil, new RemoveChecks(Set(1).Hash));
        Assert.Single(_ledger.State.Checks);
        _ledger.Vote(removal, Ada);
        _ledger.Decide(removal, Outcome.Approved);
        Assert.Equal((ProposalStatus.Promoted, 0), (_ledger.State.Find(removal).Status, _ledger.State.Checks.Count));
    }

    [Fact]
    public void A_halt_leaves_them()
    {
        _ledger.Propose(Gil, Set(1));
        _ledger.Apply(Dan, new SetVoters([A]));
        _ledger.Configure(Stage.HaltUndo, _ledger.Halt(Ada));
        Assert.Single(_ledger.State.Checks);
    }

    [Fact]
    public void Their_number_is_bounded_and_no_set_is_there_twice()
    {
        _ledger.Propose(Gil, Set(1));
        Operation[] wrong = [Set(1), Set(2, 491), Set(2, 0), Set(2) with { Name = "a\nb" }, Set(2) with { Hash = "../x" }, new RemoveChecks(Set(2).Hash)];
        Assert.All(wrong, operation => _ledger.Refused(ActCode.Invalid, () => _ledger.Propose(Gil, operation)));
        for (var number = 2; number <= 16; number++)
            _ledger.Propose(Gil, Set(number));
        _ledger.Refused(ActCode.Invalid, () => _ledger.Propose(Gil, Set(17)));
    }

    [Fact]
    public void Untrusted_checks_need_an_approver_and_fail_if_their_room_is_gone_by_then()
    {
        var signed = SignedAct.Sign(_ledger.Draft(Gil, Set(1, 300)) with { Label = Label.External }, Gil);
        _ledger.Append(Drafts.Proposal(signed));
        Assert.Empty(_ledger.State.Checks);
        _ledger.Propose(Gil, Set(2, 300));
        _ledger.Vote(signed.Hash, Ada);
        _ledger.Decide(signed.Hash, Outcome.Approved);
        Assert.Equal((ProposalStatus.Failed, 1), (_ledger.State.Find(signed.Hash).Status, _ledger.State.Checks.Count));
    }

    [Fact]
    public void A_proposal_that_accepts_no_loss_is_signed_as_in_earlier_releases()
    {
        var draft = _ledger.Draft(Dan, new SetVoters([A]));
        Assert.DoesNotContain("loss", SignedAct.TextOf(draft));
        Assert.Contains("\"accepts_loss\":true", SignedAct.TextOf(draft with { AcceptsLoss = true }));
    }

    [Fact]
    public void Only_what_changes_answers_waits_for_checks()
    {
        Assert.Equal(["admit_expert", "release_expert", "set_ensemble", "set_gate", "set_phase", "set_voters", "tune_models"],
            OperationSamples.ByKind.Where(sample => CheckRules.Covers(sample.Value)).Select(sample => sample.Key).Order());
        Assert.False(CheckRules.Covers(new SetPhase(0)));
        Assert.False(IsNeeded(new(A) { KeepAliveSeconds = 5 }));
        Assert.True(IsNeeded(new(A) { CacheType = "q8_0" }));
        _ledger.Apply(Dan, new TuneModels([new(A) { ContextLength = 64 }]));
        Assert.False(IsNeeded(new(A) { ContextLength = 64, KeepAliveSeconds = 5 }));
        Assert.True(IsNeeded(new(A)));

        bool IsNeeded(ModelTuning tuning) => CheckRules.AreNeeded(_ledger.State.ChangeOf(new TuneModels([tuning])));
    }

    private static AddChecks Set(int number, int questions = 10) => new($"{number:x64}", "ours", questions);
}
