using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Learning;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Signing;
using Mesh.Testing;

namespace Mesh.Governance.Tests.State;

/// <summary>Format 4: proposals and configurations may name pools.</summary>
public sealed class PoolTests
{
    private static readonly string Qwen = new('b', 64), Llama = new('a', 64);

    private readonly Chronicle _ledger = new();

    [Fact]
    public void A_proposal_for_a_pool_is_tried_and_promoted_there_only()
    {
        _ledger.Apply(People.Dan, new SetEnsemble(new() { ["k"] = 5 }));
        var proposal = _ledger.Approve(People.Dan, new SetEnsemble(new() { ["k"] = 2 }) { Pool = Qwen });
        _ledger.Configure(Stage.Canary, proposal);
        var tried = _ledger.State.Configuration!;
        Assert.Null(tried.Pools);
        Assert.Equal(["k 2", "", "k 5"], new[] { tried.For(Qwen, false), tried.For(Llama, false), tried.For(Llama, true) }.Select(c => c.Canary!.Routing.Ensemble.ToString()));

        _ledger.Configure(Stage.Promoted, proposal);
        var change = new Change(_ledger.State.History[^1].Operation, _ledger.State.History[^1].Before, _ledger.State.Configuration!);
        Assert.Equal("pools.bbbbbbbbbbbb.ensemble.k", Assert.Single(change.Diff).Path);
        Assert.StartsWith("The pool bbbbbbbbbbbb only", change.BlastRadius.Text);
    }

    [Fact]
    public void A_halt_takes_back_the_last_changes_of_any_pool_and_leaves_quarantines()
    {
        _ledger.Apply(People.Dan, new SetPhase(1) { Pool = Qwen });
        foreach (var k in (int[])[2, 3, 5])
            _ledger.Apply(People.Dan, new SetEnsemble(new() { ["k"] = k }) { Pool = k == 3 ? Qwen : Llama });
        _ledger.Apply(People.Dan, new QuarantineExpert(ExpertId.Parse("unix"), "It drifts."));
        Assert.Equal([Llama, Qwen], _ledger.State.Configuration!.Pools!.Keys);

        _ledger.Configure(Stage.HaltUndo, _ledger.Halt(People.Fay));
        Assert.Equal(new(Qwen, new() { Phase = 1 }), Assert.Single(_ledger.State.Configuration!.Pools!));
        Assert.Single(_ledger.State.Configuration.For(Qwen, isDefault: false).Routing.Experts.Quarantined);
    }

    [Fact]
    public void A_pool_without_settings_is_left_out()
    {
        _ledger.Apply(People.Dan, new SetLearning(LearningMethod.Off) { Pool = Qwen });
        _ledger.Apply(People.Dan, new SetLearning() { Pool = Qwen });
        Assert.Null(_ledger.State.Configuration!.Pools);
    }

    [Fact]
    public void What_a_pool_cannot_have_is_refused()
    {
        Operation[] wrong =
        [
            new SetPhase(1) { Pool = "qwen" }, new SetPhase(9) { Pool = Qwen }, new SetGate { Pool = Qwen }, new SetLearning(LearningMethod.Swarm) { Pool = Qwen },
            new SetEnsemble(new() { ["k"] = 99 }) { Pool = Qwen }, new EvaluateRouting(new() { ["k"] = 2 }) { Pool = "" },
        ];
        Assert.All(wrong, operation => _ledger.Refused(ActCode.Invalid, () => _ledger.Propose(People.Dan, operation)));
    }

    [Fact]
    public async Task A_ledger_of_format_3_verifies_and_takes_a_proposal_for_a_pool()
    {
        using var folder = new TemporaryFolder();
        await using (var file = File.OpenRead(Path.Combine(Checkout.Root, "tests", "released", "data", "format-3.tar.gz")))
        await using (var tar = new GZipStream(file, CompressionMode.Decompress))
            await TarFile.ExtractToDirectoryAsync(tar, folder.Path, overwriteFiles: false);
        var lines = await File.ReadAllLinesAsync(Path.Combine(folder.Path, "answers", "ledger-entries"));
        var entries = lines.Where(line => line.Length > 0).Select(line => LedgerEntry.Parse(Encoding.UTF8.GetBytes(line))).ToList();
        var state = entries.Aggregate(GovernanceState.Empty, (before, entry) => before.Reduce(entry));
        var stored = entries.Last(entry => entry.Type == EntryTypes.Configuration).Body.GetProperty("configuration");
        Assert.True(JsonElement.DeepEquals(stored, JsonSerializer.SerializeToElement(state.Configuration, GovernanceJson.Default.MeshConfiguration)));

        var now = entries[^1].Time / 1000 + 1;
        var proposal = SignedAct.Sign(new Proposal("dev", "ada", new SetEnsemble(new() { ["k"] = 2 }) { Pool = Qwen }, "Because.", now, now + 60, new('0', 16)), KeyOf("ada"));
        Append(Drafts.Proposal(proposal));
        foreach (var voter in (string[])["ben", "cleo"])
            Append(Drafts.Vote(SignedAct.Sign(new Vote("dev", proposal.Hash, VoteChoice.Approve, now + 60, voter), KeyOf(voter))));
        Append(Drafts.Decision(proposal.Hash, Outcome.Approved));
        foreach (var stage in (Stage[])[Stage.Canary, Stage.Promoted])
            Append(Drafts.Configuration(stage, proposal.Hash, state.Next(stage, proposal.Hash)));

        Assert.Equal("k 2", state.Configuration!.Pools![Qwen].Ensemble.ToString());
        Assert.Equal(stored.GetProperty("routing").GetProperty("gate").GetString(), state.Configuration.Routing.Gate);

        SigningKey KeyOf(string member) => SigningKey.Load(Path.Combine(folder.Path, "mesh", "governance", "members", $"{member}.key"));

        void Append(EntryDraft draft) => state = state.Reduce(LedgerEntry.Create(draft.Type, entries[^1].Lamport + state.Size, "governance", now * 1000, draft.Id, draft.Body));
    }
}
