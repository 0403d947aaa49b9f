using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using static Mesh.Governance.Tests.People;

namespace Mesh.Governance.Tests.State;

public sealed class TrialTests
{
    private static readonly ExpertId A = ExpertId.Parse("a"), B = ExpertId.Parse("b");
    private readonly Chronicle _ledger = new();

    private MeshConfiguration Now => _ledger.State.Configuration!;

    [Fact]
    public void The_proposer_ends_a_trial_once_and_without_votes()
    {
        foreach (var operation in new Operation[] { Keep(A, 60), new SetReplicas(A, 2), new SetVoters([A]), new SetVoters([A]) { Ensemble = "x y" } })
        {
            var trial = _ledger.Apply(Dan, operation, trial: true);
            _ledger.Refused(ActCode.WrongRole, () => _ledger.Propose(Ben, new EndTrial(trial)));
            var end = _ledger.Propose(Dan, new EndTrial(trial));
            _ledger.Refused(ActCode.Invalid, () => End(trial));
            _ledger.Configure(Stage.Promoted, end);
            Assert.Equal(Configuration with { Version = Now.Version, Voted = new() }, Now);
            Assert.Equal(ProposalStatus.Undone, _ledger.State.Find(trial).Status);
            _ledger.Refused(ActCode.Invalid, () => End(trial));
        }
        Assert.Equal(Now, _ledger.Entries.Aggregate(GovernanceState.Empty, (state, entry) => state.Reduce(entry)).Configuration);
    }

    [Fact]
    public void Its_end_leaves_other_changes_alone()
    {
        _ledger.Apply(Ben, Keep(A, 5));
        string[] approved = [_ledger.Approve(Dan, Keep(A, 60), trial: true), _ledger.Approve(Dan, Keep(B, 7), trial: true)];
        Array.ForEach(approved, hash => _ledger.Configure(Stage.Promoted, hash));
        _ledger.Apply(Ben, new TuneModels([new(A) { ContextLength = 64 }]));
        End(_ledger.Apply(Dan, Keep(A, 90), trial: true));
        End(approved[0]);
        Assert.Equal([new(A) { KeepAliveSeconds = 5, ContextLength = 64 }, new ModelTuning(B) { KeepAliveSeconds = 7 }], Now.Tunings);
    }

    [Fact]
    public void A_setting_that_people_have_changed_since_stays_even_if_they_changed_it_back()
    {
        var trial = _ledger.Apply(Dan, Keep(A, 60), trial: true);
        var end = _ledger.Propose(Dan, new EndTrial(trial));
        _ledger.Apply(Ben, Keep(A, 5));
        _ledger.Refused(ActCode.Invalid, () => _ledger.Configure(Stage.Promoted, end));
        _ledger.Report(end, failed: true);
        _ledger.Apply(Ben, Keep(A, 60));
        _ledger.Refused(ActCode.Invalid, () => End(trial));
    }

    [Fact]
    public void Only_a_recent_trial_in_force_can_be_ended()
    {
        _ledger.Refused(ActCode.Invalid, () => _ledger.Propose(Dan, new RemoveExpert(A), trial: true));
        var (plain, trial) = (_ledger.Apply(Dan, Keep(A, 1)), _ledger.Approve(Dan, Keep(B, 1), trial: true));
        _ledger.Refused(ActCode.Invalid, () => End(plain));
        _ledger.Refused(ActCode.Invalid, () => End(trial));
        _ledger.Refused(ActCode.NotFound, () => End(new('0', 64)));
        _ledger.Configure(Stage.Promoted, trial);
        _ledger.Now += (EndTrial.MaxDays * 86_400) + 1;
        _ledger.Refused(ActCode.Late, () => End(trial));
    }

    [Fact]
    public void A_halt_holds_an_end_and_undoes_tunings_but_brings_no_ended_trial_back()
    {
        var (kept, ended) = (_ledger.Apply(Dan, Keep(B, 1), trial: true), _ledger.Apply(Dan, Keep(A, 60), trial: true));
        for (var context = 64; context < 67; context++)
            _ledger.Apply(Ben, new TuneModels([new(B) { ContextLength = context }]));
        End(ended);
        var held = _ledger.Propose(Dan, new EndTrial(kept));
        _ledger.Configure(Stage.HaltUndo, _ledger.Halt(Fay));
        _ledger.Refused(ActCode.Halted, () => _ledger.Configure(Stage.Promoted, held));
        Assert.Equal(Keep(B, 1).Models, Now.Tunings);
    }

    private static TuneModels Keep(ExpertId expert, int seconds) => new([new(expert) { KeepAliveSeconds = seconds }]);

    private void End(string trial) => _ledger.Configure(Stage.Promoted, _ledger.Propose(Dan, new EndTrial(trial)));
}
