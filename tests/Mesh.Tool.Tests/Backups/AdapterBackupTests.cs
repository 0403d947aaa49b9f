using System.Security.Cryptography;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Members;
using Mesh.Hosting.Backups;
using Mesh.Hosting.Starting;
using Mesh.Ledger.Signing;
using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Mesh.Runner.Experts;
using Mesh.Testing;
using Mesh.Tool.Backups;
using Mesh.Tool.Tests.Governance;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Configuration;

namespace Mesh.Tool.Tests.Backups;

public sealed class AdapterBackupTests : IDisposable
{
    private const string Header = "GGUFgeneral.type\b\0\0\0\a\0\0\0\0\0\0\0adapter", Base = "hf:owner/repo/base.gguf";
    private readonly TemporaryFolder _folder = new();

    private string Old => Path.Combine(_folder.Path, "old");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Adapters_and_the_gate_outlive_two_homes()
    {
        var voted = Spec("voted", Put("voted/lora.gguf", Header + "voted"));
        voted = voted with { Adapters = [voted.Adapters[0] with { Sha256 = HashOf(voted.Adapters[0].Path) }] };
        Put("lora.gguf", Header + "listed");
        var catalogue = Put("list.json", $$"""{ "experts": [{ "name": "listed", "path": "{{Base}}", "adapters": [{ "path": "lora.gguf" }] }] }""");
        Found([$"--Mesh:Models={catalogue}", $"--Mesh:GateFile={Put("trained.json", "gate")}"],
            Spec("pulled", Put("pulled/lora.gguf", Header + "pulled")), voted);

        var home = Old;
        foreach (var next in new[] { "second", "third" })
        {
            Assert.DoesNotContain("lacks", await MoveAsync(home, home = Path.Combine(_folder.Path, next)));
            var settings = Start(home);
            var pulled = StateFile.ReadExperts(Path.Combine(home, "dapr", "state.db")).Specs;
            Assert.All(ModelCatalog.Read(settings["Mesh:Models"]!, home).Concat(pulled).Append(voted), spec =>
                Assert.Equal(Header + spec.Id, File.ReadAllText(Resolve(settings, spec))));
            Assert.Equal("gate", File.ReadAllText(settings["Mesh:GateFile"]!));
        }
    }

    [Fact]
    public async Task An_adapter_that_waits_for_a_vote_is_taken_but_no_base_model_and_no_other_file()
    {
        var (waiting, secret) = (Put("models/my.gguf", Header), Put("secret", "secret"));
        Put("models/base.gguf", "GGUF");
        Found([$"--Mesh:Models={Base}"], Spec("pulled", secret), Spec("voted", @"C:\gone.gguf"));
        var home = Path.Combine(_folder.Path, "new");

        var told = await MoveAsync(Old, home);

        Assert.Contains($"lacks {secret}", told);
        Assert.Contains(@"Missing: C:\gone.gguf", told);
        Assert.Equal([Resolve(Start(home), Spec("my", waiting))],
            Directory.GetFiles(Path.Combine(home, "restored", "adapters"), "*", SearchOption.AllDirectories).Select(ModelRoots.RealPath));
        Assert.Throws<ExpertRefusedException>(() => Resolve(Start(home), Spec("pulled", secret)));
    }

    [Theory, InlineData(@"C:\Users\ann\my.gguf", "my.gguf"), InlineData("/models/a:b.gguf", "adapter.gguf"), InlineData("/models/..", "adapter.gguf")]
    public void A_copy_keeps_its_name_if_every_system_allows_it(string path, string name) => Assert.EndsWith($"/{name}", RestoredAdapters.NameOf(path));

    private static ExpertSpec Spec(string name, string adapter) => new() { Id = ExpertId.Parse(name), ModelPath = Base, Adapters = [new(adapter)] };

    private static string HashOf(string path) => Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(path)));

    /// <summary>The file that a worker would load.</summary>
    private static string Resolve(IConfiguration settings, ExpertSpec spec) =>
        ModelRoots.From(settings, settings["Mesh:Data"]!).Resolve(spec, typeof(ExpertSpec).Assembly.Location).Spec.Adapters[0].Path;

    private static IConfigurationRoot Start(string data)
    {
        var settings = new ConfigurationBuilder().AddCommandLine([$"--Mesh:Data={data}"]).Build();
        RestoredFolder.Apply(settings, data, TextWriter.Null);
        LastStart.Write(data, settings);
        return settings;
    }

    /// <summary>The old home is lost between the backup and the restore.</summary>
    private static async Task<string> MoveAsync(string from, string to)
    {
        var saved = await new CommandLine("", from) { Variables = { [Passphrase.Variable] = "by the harbour" } }.RunAsync("backup", $"{to}.backup");
        Assert.True(saved.Code == ExitCode.Ok, saved.Error);
        Directory.Delete(from, recursive: true);
        var restored = await new CommandLine("", to) { Variables = { [Passphrase.Variable] = "by the harbour" } }.RunAsync("restore", $"{to}.backup");
        Assert.True(restored.Code == ExitCode.Ok, restored.Error);
        return saved.Error + restored.Output;
    }

    private void Found(string[] settings, ExpertSpec pulled, ExpertSpec voted)
    {
        LastStart.Write(Old, new ConfigurationBuilder().AddCommandLine(settings).Build());
        using SigningKey log = SigningKey.Create("mesh/test"), ada = SigningKey.Create("ada"), router = SigningKey.Create("router");
        GenesisFile.Write(Path.Combine(Old, "nodes", "router", "genesis.json"), new("test", log.Verifier.Text, new MeshConfiguration
        {
            Mesh = "test",
            Version = 1,
            Members = [new("ada", ada.Verifier.Text, [Role.Approver])],
            Nodes = [new("router", router.Verifier.As(KeyKind.Cosignature).Text, NodeKind.Router)],
            Routing = new() { Experts = new() { Admitted = [voted] } },
        }));
        using var store = new SqliteConnection($"Data Source={Put("dapr/state.db", "")};Pooling=false");
        store.Open();
        using var write = new SqliteCommand("CREATE TABLE state (key, value, is_binary); INSERT INTO state VALUES ('router||experts', $0, 0)", store);
        write.Parameters.AddWithValue("$0", JsonSerializer.Serialize(new StoredExperts().With(pulled), JsonSerializerOptions.Web));
        write.ExecuteNonQuery();
    }

    private string Put(string name, string text)
    {
        var path = Path.GetFullPath(name, Old);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }
}
