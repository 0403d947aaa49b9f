using System.Text;
using System.Text.Json;
using Mesh.Contracts.Labels;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Configurations;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Http.Receipts;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Mesh.Ledger.Tree;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Mesh.Governance.Http.Tests.Receipts;

public sealed class FleetReceiptTests
{
    private static readonly SigningKey First = TestMesh.Key("routers"), Second = TestMesh.Key("routers", 1), Governor = TestMesh.Key("governance");
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private readonly TestMesh _mesh = new TestMesh().Append();
    private readonly GenesisDocument _genesis;

    public FleetReceiptTests()
    {
        var genesis = _mesh.Genesis(TestMesh.Node(Governor) with { Kind = NodeKind.Governance });
        _genesis = genesis with { Configuration = With(genesis.Configuration, First) };
    }

    [Fact]
    public void With_the_key_of_the_genesis_it_needs_no_configuration_also_after_that_key_was_replaced()
    {
        var receipt = Make(First, _mesh.One, _mesh.Two).With([Commit(With(Version(2), Second), _mesh.One, _mesh.Two)], _genesis);
        Assert.Null(receipt.Configurations);
        Assert.Equal("routers", Verify(receipt).Router);
    }

    [Fact]
    public void A_later_key_verifies_with_the_version_that_lists_it_even_without_the_ledger()
    {
        var listed = Commit(With(Version(2), Second), _mesh.One, _mesh.Two);
        var bare = Make(Second, _mesh.One, _mesh.Two);
        Unproven(bare);
        Verify(bare.With([listed], _genesis));
        Verify((bare with { Ledger = null }).With([listed], _genesis));
    }

    [Fact]
    public void A_forged_or_uncommitted_configuration_proves_no_key()
    {
        var (bare, next) = (Make(Second, _mesh.One, _mesh.Two) with { Ledger = null }, With(Version(2), Second));
        var other = Commit(Version(2), _mesh.One, _mesh.Two);
        var friend = TestMesh.Key("friend");
        ConfigurationReceipt[] wrong =
        [
            other,
            Commit(next, _mesh.One),
            Commit(next, _mesh.One, _mesh.Two) with { Proof = other.Proof },
            Commit(next with { Nodes = [TestMesh.Node(friend)] }, friend),
            Commit(With(next, Second, NodeKind.Worker), _mesh.One, _mesh.Two),
            new TestMesh { Log = TestMesh.Key("mesh/test", 1) }.Append(next).Receipt(Now, _mesh.One, _mesh.Two),
        ];
        Assert.All(wrong, configuration => Unproven(bare with { Configurations = [configuration] }));
        Assert.Throws<FormatException>(() => Verify(bare with { Configurations = [null!] }));
    }

    [Fact]
    public void Each_change_of_witnesses_is_proven_by_those_before_it()
    {
        var heir = TestMesh.Key("heir");
        var moved = Version(2) with { Nodes = [TestMesh.Node(heir), _genesis.Configuration.Nodes[^1]] };
        ConfigurationReceipt[] chain = [Commit(moved, _mesh.One, _mesh.Two), Commit(With(moved with { Version = 3 }, Second), heir, Governor)];
        var bare = Make(Second, heir, Governor);
        Verify(bare.With(chain, _genesis));
        Unproven(bare with { Configurations = chain[1..] });
        Unproven(bare with { Configurations = [chain[0], chain[1], chain[1]] });
    }

    [Fact]
    public void A_replicas_report_counts_only_in_its_place_in_the_batch()
    {
        var good = Make(First, _mesh.One, _mesh.Two);
        var (ledger, batch) = (good.Ledger!, good.Ledger!.Batch!);
        Unproven(good with { Ledger = ledger with { Batch = null } });
        Unproven(good with { Ledger = ledger with { Batch = batch with { Index = 0 } } });
        Unproven(good with { Ledger = ledger with { Batch = batch with { Note = Report(First, good.Note, "another-pod") } } });
        Unproven(good with { Note = Answer(First, "chatcmpl-2") });
    }

    [Fact]
    public void A_router_that_was_admitted_by_vote_proves_its_key_also_after_a_restart()
    {
        using var data = new TemporaryFolder();
        using var files = new NodeFiles(data.Path, "router-2");
        var admitted = Version(2) with { Nodes = [.. Version(2).Nodes, TestMesh.Node(files.Key) with { Kind = NodeKind.Router }] };
        using (var first = Start(files))
        {
            first.Configure(Commit(admitted, _mesh.One, _mesh.Two));
            first.Configure(Commit(admitted with { Version = 3 }, _mesh.One, Governor, files.Key));
        }
        using var node = Start(files);
        Assert.Equal(2, node.Versions.Count);
        Assert.Equal("router-2", Verify(new AnswerReceipt(1, Answer(files.Key)).With(node.Versions, _genesis)).Router);
    }

    [Fact]
    public void A_replica_has_the_proof_of_its_key_without_a_disk()
    {
        using var node = Start(null);
        node.Configure(Commit(With(Version(2), Second), _mesh.One, _mesh.Two));
        Verify(new AnswerReceipt(1, Answer(Second)).With(node.Versions, _genesis));
    }

    private GovernedNode Start(NodeFiles? files)
    {
        var node = new GovernedNode(NodeKind.Router, files, new(TimeProvider.System), Options.Create(new GovernanceOptions()), TimeProvider.System,
            NullLogger<GovernedNode>.Instance, files is null ? new("pod-1", (_, _, _) => Task.CompletedTask) : null);
        node.Begin(_genesis);
        return node;
    }

    private MeshConfiguration Version(long version) => _genesis.Configuration with { Version = version };

    private static MeshConfiguration With(MeshConfiguration configuration, SigningKey key, NodeKind role = NodeKind.Router) =>
        configuration with { Fleets = [new(key.Name, role, [key.Verifier.Text], DataFormat.Fleets)] };

    private ConfigurationReceipt Commit(MeshConfiguration configuration, params SigningKey[] witnesses) => _mesh.Append(configuration).Receipt(Now, witnesses);

    private static string Answer(SigningKey key, string id = "chatcmpl-1") =>
        SignedAct.Sign(new AnswerStatement(TestMesh.Name, key.Name, id, Now.ToUnixTimeSeconds(), Label.Derived, [], []), key).Note.ToString();

    private static string Report(SigningKey key, string note, string replica) => SignedAct.Sign(
        new ReplicaAudits(TestMesh.Name, key.Name, replica, Now.ToUnixTimeMilliseconds(), 1, Leaf(note).Hex, [], Urgent: true), key).Note.ToString();

    private static Hash Leaf(string note) => MerkleTree.Leaf(Encoding.UTF8.GetBytes(note));

    /// <summary>Its replica's report is the second of a batch.</summary>
    private AnswerReceipt Make(SigningKey key, params SigningKey[] witnesses)
    {
        var note = Answer(key);
        var report = Report(key, note, "pod-1");
        var root = MerkleTree.Root([Leaf("another"), Leaf(report)]).Hex;
        var batch = new AuditReport(TestMesh.Name, key.Name, Now.ToUnixTimeMilliseconds(), 2, root, new('b', 64), [], Governance: Governor.Name);
        var proven = _mesh.Append("audits", JsonSerializer.SerializeToElement(new { note = SignedAct.Sign(batch, Governor).Note.ToString() })).Receipt(Now, witnesses);
        return new(AnswerReceipt.Newest, note, new(0, [], proven.Entry, proven.Proof, new(report, 1, [Leaf("another").Base64])));
    }

    private AnswerStatement Verify(AnswerReceipt receipt) => AnswerReceipt.Parse(JsonElement.Parse(receipt.ToJson())).Verify(_genesis);

    private void Unproven(AnswerReceipt receipt) => Assert.Throws<UnprovenReceiptException>(() => Verify(receipt));
}
