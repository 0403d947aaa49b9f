using System.Security.Cryptography;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Fieldprint.Audits;
using Mesh.Fieldprint.Records;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Members;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Tool.Tests.Fieldprint;

public sealed class JudgeVerbTests : IDisposable
{
    private static readonly ExpertId Code = ExpertId.Parse("code");
    private readonly TemporaryFolder _folder = new();
    private readonly SigningKey _worker = SigningKey.Create("worker-1"), _log = SigningKey.Create("mesh/test"), _member = SigningKey.Create("ada");

    private string Genesis => Path.Combine(_folder.Path, "genesis.json");

    public void Dispose()
    {
        _worker.Dispose();
        _log.Dispose();
        _member.Dispose();
        _folder.Dispose();
    }

    [Theory, Trait("Suite", "Full")]
    [InlineData("code", true, 0, "The worker worker-1 signed exactly these answers.", "Ruling: it answered as the declared model does.")]
    [InlineData("generalist", false, 5, "No worker in the genesis signed these answers", "Ruling: it did not answer as the declared model does.")]
    public async Task A_session_is_read_again_by_the_declared_model(string served, bool isSigned, int code, string signed, string ruling)
    {
        GenesisFile.Write(Genesis, new("test", _log.Verifier.Text, new MeshConfiguration
        {
            Mesh = "test",
            Version = 1,
            Members = [new("ada", _member.Verifier.Text, [Role.Approver])],
            Nodes = [new("worker-1", _worker.Verifier.As(KeyKind.Cosignature).Text, NodeKind.Worker)],
        }));
        var ran = await JudgeAsync(await RecordAsync(served, isSigned ? _worker : null));
        Assert.True(ran.Code == code, ran.Output + ran.Error);
        Assert.Contains(signed, ran.Output);
        Assert.Contains(ruling, ran.Output);
    }

    [Fact]
    public async Task What_is_no_recorded_session_is_a_wrong_argument()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "session.json"), "[]");
        Assert.Equal(2, (await JudgeAsync(Path.Combine(_folder.Path, "session.json"))).Code);
    }

    [Fact]
    public async Task A_session_of_a_newer_release_asks_for_an_upgrade()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "session.json"), """{"version": 2, "expert": "code", "session": 1, "steps": []}""");
        var ran = await JudgeAsync(Path.Combine(_folder.Path, "session.json"));
        Assert.Equal(6, ran.Code);
        Assert.Contains("upgrade", ran.Error, StringComparison.OrdinalIgnoreCase);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_ruling_is_recorded_once_if_a_person_signs_it()
    {
        await using var server = await GovernanceServer.StartAsync();
        var file = await RecordAsync("generalist", server.Mesh.Signers.Witnesses.Single(w => w.Name == "worker-1"));
        for (var i = 0; i < 2; i++)
        {
            var ran = await JudgeAsync("bob");
            Assert.True(ran.Code == ExitCode.Unverified, ran.Output + ran.Error);
            Assert.Contains($"Recorded as {Assert.Single(server.Mesh.State.Rulings).Entry}.", ran.Output);
        }
        var ruling = server.Mesh.State.Rulings[0].Act;
        Assert.Equal(("bob", Code, "worker-1", RulingVerdict.Breach), (ruling.Member, ruling.Expert, ruling.Worker, ruling.Verdict));
        Assert.Equal((HashOf(file), HashOf(Samples.Model("code"))), (ruling.Evidence, ruling.Model));
        Assert.InRange(ruling.Outside, 1, ruling.Answers);

        var refused = await JudgeAsync("sam");   // vouches for files, and nothing else
        Assert.Equal(ExitCode.Refused, refused.Code);
        Assert.Contains("Ruling: it did not answer as the declared model does.", refused.Output);
        Assert.Contains("approver, oncall or admin", refused.Error);
        Assert.Equal(ExitCode.Usage, (await JudgeAsync("nobody")).Code);
        Assert.Single(server.Mesh.State.Rulings);

        // The plain kernels need a process of their own, which has no variables of this test's.
        Task<Ran> JudgeAsync(string member) => new CommandLine(server.Url, server.Mesh.Data)
            .RunAsync("fieldprint", "judge", file, "--models", Samples.Model("code"), "--url", server.Url, "--data", server.Mesh.Data, "--as", member);

        static string HashOf(string path) => Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(path)));
    }

    private Task<Ran> JudgeAsync(string file) =>
        new CommandLine("http://127.0.0.1:1", "").RunAsync("fieldprint", "judge", file, "--models", Samples.Model("code"), "--genesis", Genesis);

    /// <summary>What an expert that calls itself "code" answers with this model.</summary>
    private async Task<string> RecordAsync(string served, SigningKey? worker)
    {
        using var tokenizer = ModelTokenizer.Load(Samples.Model(served));
        await using var expert = await LlamaExpert.LoadAsync(new() { Id = Code, ModelPath = Samples.Model(served) }, new(), NullLogger.Instance);
        var steps = await TextSession.RecordAsync(expert, tokenizer.Encode("def mean(values):\n    return sum(values) / len(values)\n\n\nclass Stack(list):\n    def push(self, item):\n", true, true), 17, 17);
        var (chain, session) = (new HeadChain(), SessionId.New());
        foreach (var step in steps)
            chain.Add(step.Request.Span, step.Reply.Span);
        var note = worker is null ? null : SignedNote.Sign(SessionHead.Of(Code, session, chain).Text, worker).ToString();
        var file = Path.Combine(_folder.Path, "session.json");
        await File.WriteAllBytesAsync(file, new SessionEvidence(Code, session, note, steps).ToJson());
        return file;
    }
}
