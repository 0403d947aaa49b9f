using System.Security.Cryptography;
using System.Text;
using Governance.Workflows.Audits;
using Governance.Workflows.Ledger;
using Governance.Workflows.Settings;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.State;
using Mesh.Ledger.Log;
using Mesh.Ledger.Signing;
using Mesh.Ledger.Tree;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Microsoft.Extensions.Options;

namespace Governance.Workflows.Tests.Audits;

public sealed class FleetAuditsTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly SigningKey Log = SigningKey.Create("mesh/lab"), Ada = SigningKey.Create("ada"), Governor = SigningKey.Create(new FakeNode().Name),
        Routers = SigningKey.Create("routers"), Gpus = SigningKey.Create("gpus");

    private readonly TestClock _time = new();
    private GovernanceLedger _ledger = null!;
    private FleetAudits _audits = null!;

    private AuditReport Last => _ledger.State.Audits["routers"];

    public async Task InitializeAsync()
    {
        var configuration = new MeshConfiguration
        {
            Mesh = "lab",
            Version = 1,
            Members = [new("ada", Ada.Verifier.Text, [Role.Admin])],
            Nodes = [new(Governor.Name, Governor.Verifier.As(KeyKind.Cosignature).Text, NodeKind.Governance)],
            Fleets = [new("routers", NodeKind.Router, [Routers.Verifier.Text], DataFormat.Fleets), new("gpus", NodeKind.Worker, [Gpus.Verifier.Text], DataFormat.Fleets)],
        };
        var log = await LedgerLog<LedgerView>.OpenAsync(new MemoryLedgerStore(), new(Log, "governance"), LedgerView.Empty, LedgerView.Reduce, _time, default);
        await log.AppendAsync(Drafts.Genesis(configuration, Log.Verifier.Text), default);
        _ledger = new(Options.Create(new ServiceOptions()), _time, new());
        _ledger.Open(log);
        _ledger.OnCommitted(long.MaxValue);
        Restart();
    }

    public async Task DisposeAsync()
    {
        _audits.Dispose();
        await _ledger.DisposeAsync();
    }

    [Fact]
    public async Task Two_hundred_replicas_get_one_seed_and_leave_one_entry()
    {
        var seeds = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => Task.Run(() => SeedAsync())));
        Assert.Equal([Last.Draw], seeds.Select(seed => Convert.ToHexStringLower(SHA256.HashData(seed.Seed))).Distinct());
        Assert.Equal((2, 1, 1), (_ledger.State.Size, _ledger.State.Audits.Count, _ledger.State.Seeds.Count));
    }

    [Fact]
    public async Task A_seed_outlives_a_restart_and_is_revealed_only_after_replicas_have_stopped_using_it()
    {
        var first = await SeedAsync();
        Restart();
        _time.Advance(TimeSpan.FromSeconds(first.Seconds));
        await RecordAsync(Report("pod-1"));
        Assert.Null(Last.Seed);
        var again = await SeedAsync();
        Assert.Equal(first.Seed, again.Seed);
        Assert.Equal(0, again.Seconds);

        _time.Advance(TimeSpan.FromDays(3));
        Assert.NotEqual(first.Seed, (await SeedAsync()).Seed);
        Assert.Equal((Convert.ToHexStringLower(first.Seed), 0), (Last.Seed, _ledger.State.Seeds["routers"].Lost));
    }

    [Fact]
    public async Task Reports_that_come_together_share_an_entry_that_proves_each_and_sums_their_findings()
    {
        string[] notes = [.. Enumerable.Range(0, 5).Select(i => Report($"pod-{i}", isUrgent: false, Finding("sam")))];
        // The log is at rest after this, so each report is in the batch when its call returns.
        await _ledger.RefreshAsync(default);
        var placed = Task.WhenAll(notes.Select(RecordAsync).ToArray());
        await _time.EndPauseAsync(FleetAudits.Linger);
        await placed;
        Assert.Equal((2, new AuditFinding(ExpertId.Parse("sam"), 5, 50, false)), (_ledger.State.Size, Last.Findings.Single()));
        Assert.All(notes.Zip(await placed), one => Assert.True(MerkleProofs.IsIncluded(
            MerkleTree.Leaf(Encoding.UTF8.GetBytes(one.First)), one.Second.Index, Last.Heads, [.. one.Second.Path.Select(Hash.FromBase64)], Hash.FromHex(Last.Root))));
    }

    [Fact]
    public async Task Breaches_that_several_replicas_find_at_once_are_all_recorded()
    {
        await Task.WhenAll(Enumerable.Range(0, 20).Select(i => Task.Run(() => RecordAsync(Report($"pod-{i}", isUrgent: true, Finding($"pc{i}", true))))));
        Assert.Equal((20, 0), (_ledger.State.Breaches.Count, _ledger.State.Seeds["routers"].Lost));
    }

    [Fact]
    public async Task A_report_that_is_sent_again_adds_nothing_and_gets_no_seed()
    {
        var note = Report("pod-1");
        Assert.Equal((await RecordAsync(note)).Entry, (await RecordAsync(note)).Entry);
        await RefusedAsync(ActCode.Invalid, _audits.SeedAsync(note, default));
        _time.Advance(TimeSpan.FromMinutes(3));
        Restart();
        await RefusedAsync(ActCode.Late, RecordAsync(note));
        Assert.Equal(2, _ledger.State.Size);
    }

    [Fact]
    public async Task Only_the_key_of_a_router_fleet_gets_its_seed()
    {
        using var stranger = SigningKey.Create("routers");
        await RefusedAsync(ActCode.WrongSignature, SeedAsync(stranger));
        await RefusedAsync(ActCode.WrongSignature, SeedAsync(Gpus));
        Assert.Equal(1, _ledger.State.Size);
    }

    private void Restart()
    {
        var seeds = new FleetSeeds();
        seeds.Open(Log);
        _audits?.Dispose();
        _audits = new(_ledger, seeds, new FakeNode { Key = Governor }, _time);
    }

    private Task<FleetSeed> SeedAsync(SigningKey? key = null) => _audits.SeedAsync(
        SignedAct.Sign(new SeedRequest("lab", (key ?? Routers).Name, _time.GetUtcNow().ToUnixTimeSeconds()), key ?? Routers).Note.ToString(), default).WaitAsync(Limit);

    private Task<BatchPlace> RecordAsync(string note) => _audits.RecordAsync(note, default).WaitAsync(Limit);

    private string Report(string replica, bool isUrgent = true, params AuditFinding[] findings) => SignedAct.Sign(
        new ReplicaAudits("lab", "routers", replica, _time.GetUtcNow().ToUnixTimeMilliseconds(), 1, new('a', 64), findings, isUrgent), Routers).Note.ToString();

    private static AuditFinding Finding(string expert, bool isBreach = false) => new(ExpertId.Parse(expert), 1, 10, isBreach);

    private static async Task RefusedAsync(string code, Task task) => Assert.Equal(code, (await Assert.ThrowsAsync<ActRefusedException>(() => task)).Code);
}
