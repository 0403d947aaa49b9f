using System.Text;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Texts;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Http.Receipts;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Mesh.Ledger.Tree;

namespace Mesh.Governance.Http.Tests.Receipts;

public sealed class AnswerReceiptTests
{
    private static readonly SigningKey Router = TestMesh.Key("router");
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private readonly TestMesh _mesh = new TestMesh().Append().Append();
    private readonly AnswerStatement _answer = new(
        TestMesh.Name, "router", "chatcmpl-1", Now.ToUnixTimeSeconds(), Label.Derived, [ValueHash.Of("17 + 25 = 42")], [new(ExpertId.Parse("arithmetic"), 10_000, new('a', 64))]);

    private GenesisDocument Genesis => _mesh.Genesis(RouterNode);

    private static MeshNode RouterNode => TestMesh.Node(Router) with { Kind = NodeKind.Router };

    /// <summary>In a report between other notes.</summary>
    private AnswerReceipt Make(SigningKey? signer = null, SigningKey? reporter = null, string moreInAnswer = "", string moreInReport = "")
    {
        var note = Sign(SignedAct.TextOf(_answer), moreInAnswer, signer);
        Hash[] heads = [.. new[] { "one", "two", note, "three" }.Select(n => MerkleTree.Leaf(Encoding.UTF8.GetBytes(n)))];
        var report = new AuditReport(TestMesh.Name, "router", Now.ToUnixTimeMilliseconds(), heads.Length, MerkleTree.Root(heads).Hex, new('b', 64), []);
        _mesh.Append("audits", JsonSerializer.SerializeToElement(new { note = Sign(SignedAct.TextOf(report), moreInReport, reporter) }));
        var proven = _mesh.Receipt(Now, _mesh.One, _mesh.Two);
        string[] path = [.. MerkleTree.InclusionPath(2, heads.Length).Select(p => MerkleTree.Root(heads.AsSpan((int)p.Start..(int)p.End)).Base64)];
        return new(AnswerReceipt.Newest, note, new(2, path, proven.Entry, proven.Proof));

        static string Sign(string text, string more, SigningKey? key) => SignedNote.Sign($"{text[..^2]}{more}}}\n", key ?? Router).ToString();
    }

    [Fact]
    public void It_proves_what_the_router_signed_and_the_ledger_has()
    {
        using var json = JsonDocument.Parse(Make().ToJson());
        var act = AnswerReceipt.Parse(json.RootElement).Verify(Genesis);
        Assert.Equal(("chatcmpl-1", _answer.Texts[0], 10_000), (act.Answer, act.Texts.Single(), act.Experts.Single().Share));
    }

    [Fact]
    public void A_receipt_of_an_earlier_release_names_no_machines_and_still_verifies()
    {
        var text = "mesh-answer/v1\n" + $$"""
            {"answer":"chatcmpl-1","created":1800000000,"experts":[{"expert":"code","share":10000}],"label":"derived","mesh":"{{TestMesh.Name}}","router":"router","texts":[]}
            """ + "\n";
        Assert.Null(new AnswerReceipt(1, SignedNote.Sign(text, Router).ToString()).Verify(Genesis).Machines);
    }

    [Fact]
    public void It_covers_as_many_images_as_a_request_can_have_in_their_order_and_has_no_such_field_without_any()
    {
        string[] images = [.. Enumerable.Range(0, ImageLimits.Count).Select(i => new ImageFile(new[] { (byte)i }).Hash)];
        var receipt = new AnswerReceipt(1, SignedNote.Sign(SignedAct.TextOf(_answer with { Images = images }), Router).ToString());
        Assert.Equal(images, receipt.Verify(Genesis, images: images).Images);
        Assert.Throws<UnprovenReceiptException>(() => receipt.Verify(Genesis, images: [.. images[1..], images[0]]));
        Assert.Throws<UnprovenReceiptException>(() => Make().Verify(Genesis, images: images));
        Assert.DoesNotContain("images", SignedAct.TextOf(_answer));
    }

    [Theory, InlineData(1, 3, false), InlineData(1, 1000, true), InlineData(AnswerStatement.MostTexts, 100, true)]
    public void It_lists_the_machines_that_fit_and_counts_the_others(int texts, int count, bool isCut)
    {
        AnswerMachine[] machines = [.. Enumerable.Range(0, count).Select(i => new AnswerMachine(ExpertId.Parse($"pc-{i}"), ExpertId.Parse("code"), true, 1, $"pc-{i}"))];
        var signed = SignedAct.Sign((_answer with { Texts = [.. Enumerable.Repeat(_answer.Texts[0], texts)] }).With(machines), Router);
        var act = new AnswerReceipt(1, signed.Note.ToString()).Verify(Genesis);
        Assert.NotEmpty(act.Machines!);
        Assert.Equal(isCut, act.MoreMachines is not null);
        Assert.Equal(machines[..(count - (act.MoreMachines ?? 0))], act.Machines);
    }

    /// <summary>Stored receipts must keep their bytes. A new one must be left out unless its feature is used.</summary>
    [Fact]
    public void A_plain_receipt_has_only_the_released_fields()
    {
        var receipt = JsonElement.Parse(Make().ToJson());
        Assert.Equal("version note ledger", Names(receipt));
        Assert.Equal("index path entry proof", Names(receipt.GetProperty("ledger")));
        Assert.Equal("body id lamport node time type", Names(receipt.GetProperty("ledger").GetProperty("entry")));
        Assert.Equal("answer created experts label mesh router texts", Names(ActOf(receipt)));
        Assert.Equal("expert model share", Names(ActOf(receipt).GetProperty("experts")[0]));
        Assert.Equal("created draw findings heads mesh root router", Names(ActOf(receipt.GetProperty("ledger").GetProperty("entry").GetProperty("body"))));

        static string Names(JsonElement json) => string.Join(' ', json.EnumerateObject().Select(field => field.Name));
        static JsonElement ActOf(JsonElement json) => JsonElement.Parse(json.GetProperty("note").GetString()!.Split('\n')[1]);
    }

    [Theory, InlineData(",\"zone\":1", "", 1), InlineData("", ",\"zone\":1", 1), InlineData("", "", 2)]
    public void A_newer_one_asks_for_an_upgrade_only_if_nothing_was_changed(string moreInAnswer, string moreInReport, int version)
    {
        var newer = Make(moreInAnswer: moreInAnswer, moreInReport: moreInReport) with { Version = version };
        Assert.Contains("Upgrade", Assert.Throws<NewerFormatException>(() => AnswerReceipt.Parse(JsonElement.Parse(newer.ToJson())).Verify(Genesis, _answer.Texts)).Message);
        Assert.Throws<UnprovenReceiptException>(() => newer.Verify(Genesis, [ValueHash.Of("17 + 25 = 43")]));
        Assert.Throws<UnprovenReceiptException>(() => (newer with { Note = newer.Note.Replace("chatcmpl-1", "chatcmpl-2") }).Verify(Genesis));
        Assert.Throws<UnprovenReceiptException>(() => (newer with { Ledger = newer.Ledger! with { Index = 1 } }).Verify(Genesis));
        Assert.Throws<FormatException>(() => (newer with { Note = "no note" }).Verify(Genesis));
    }

    [Theory, InlineData("{\"answer", "{\"added\":1,\"answer"), InlineData("/v1", "/v2"), InlineData("derived", "invented")]
    public void Nobody_makes_one_look_newer_without_the_routers_key(string signed, string changed)
    {
        var good = Make() with { Ledger = null };
        Assert.Throws<UnprovenReceiptException>(() => (good with { Note = good.Note.Replace(signed, changed) }).Verify(Genesis));
        var newer = SignedNote.Sign(SignedAct.TextOf(_answer).Replace(signed, changed), Router).ToString();
        Assert.Throws<NewerFormatException>(() => (good with { Note = newer }).Verify(Genesis));
    }

    [Fact]
    public void Without_the_ledger_it_is_the_routers_word() => Assert.Equal("router", (Make() with { Ledger = null }).Verify(Genesis).Router);

    [Fact]
    public void What_was_changed_or_is_somebody_elses_proves_nothing()
    {
        var good = Make();
        Unproven(Make(signer: TestMesh.Key("router", 1)));
        Unproven(Make(reporter: _mesh.One));
        Unproven(good with { Ledger = good.Ledger! with { Index = 1 } });
        Unproven(good with { Ledger = good.Ledger! with { Path = [] } });
        Unproven(good with { Note = good.Note.Replace("chatcmpl-1", "chatcmpl-2") });
        Unproven(good with { Note = SignedAct.Sign(_answer with { Answer = "chatcmpl-2" }, Router).Note.ToString() });
        Assert.Throws<UnprovenReceiptException>(() => good.Verify(new TestMesh { Log = TestMesh.Key($"mesh/{TestMesh.Name}", 1) }.Genesis(RouterNode)));
        Assert.Throws<FormatException>(() => (good with { Note = "no note" }).Verify(Genesis));

        void Unproven(AnswerReceipt receipt) => Assert.Throws<UnprovenReceiptException>(() => receipt.Verify(Genesis));
    }
}
