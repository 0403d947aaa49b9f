using System.Text.Json.Nodes;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Mesh.Testing.Npm;

namespace Mesh.Tool.Tests.Governance.Founding;

public sealed class DeploymentFolderTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly CommandLine _cli;
    private readonly string[] _init;

    public DeploymentFolderTests()
    {
        _cli = new("http://127.0.0.1:1", _folder.Path);
        _init = ["init", "--for", "helm", "--mesh", "lab", "--out", PathOf(""),
            .. Member("ada", "admin,approver"), .. Member("bob", "approver,oncall"), .. Member("eve", "approver,deployer")];
    }

    private JsonNode Values => JsonNode.Parse(File.ReadAllText(PathOf("values.json")))!;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_values_have_the_private_half_of_each_key_in_the_genesis_and_no_output_has_a_secret()
    {
        var ran = await _cli.RunAsync(_init);
        Assert.True(ran.Code == 0, ran.Error);
        var (genesis, secrets) = (GenesisFile.Read(_folder.Write("genesis.json", (string)Values["genesis"]!))!, Values["secrets"]!);
        Assert.Equal((genesis.Log, genesis.Log), (ran.Line, PublicOf(secrets["logKey"]).Text));
        Assert.Equal(new Member("agent", PublicOf(secrets["agentKey"]).Text, [Role.Deployer]), genesis.Configuration.Members[^1]);
        Assert.Equal(["governance", "worker-1", "worker-2"], genesis.Configuration.Nodes.Select(node => node.Name));
        Assert.All(genesis.Configuration.Nodes, node => Assert.Equal(node.Key, PublicOf(secrets["nodeKeys"]![node.Name]).As(KeyKind.Cosignature).Text));
        Assert.Equal([("routers", NodeKind.Router), ("gpu", NodeKind.Worker)], genesis.Configuration.Fleets!.Select(fleet => (fleet.Name, fleet.Role)));
        Assert.All(genesis.Configuration.Fleets!, fleet => Assert.Equal([PublicOf(secrets["fleetKeys"]![fleet.Name]).Text], fleet.Keys));

        var first = File.ReadAllText(PathOf("api-key")).Trim();
        var listed = new ApiKeyFile(_folder.Write("api-keys", (string)secrets["apiKeysFile"]!)).List().ToDictionary(key => key.Hash);
        Assert.Equal(ApiKeyRole.Admin, listed[ApiKeyFile.HashOf(first)].Role);
        Assert.All(secrets["apiKeys"]!.AsObject(), key => Assert.Equal(key.Key, listed[ApiKeyFile.HashOf((string)key.Value!)].Name));
        Assert.DoesNotContain(first, Values.ToJsonString());
        foreach (var (file, text) in Files().Where(file => Path.GetFileName(file.Key) != ".gitignore"))
        {
            Assert.DoesNotContain(text.Trim(), ran.Output + ran.Error);
            if (!OperatingSystem.IsWindows())
                Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        }
    }

    [SkippableFact]
    public async Task The_chart_takes_the_values()
    {
        var path = Environment.GetEnvironmentVariable("PATH") ?? "";
        Skip.IfNot(path.Split(':').Any(folder => File.Exists(Path.Combine(folder, "helm"))), "helm is not installed.");
        await _cli.RunAsync(_init);
        string[] words = ["lint", "--strict", "deploy/helm", "--values", PathOf("values.json"), "--set=models={qwen3.5:4b}"];
        var (code, said) = await Programs.RunAsync("helm", words, Checkout.Root);
        Assert.True(code == 0, said);
    }

    [Fact]
    public async Task Running_it_again_changes_no_file_and_both_platforms_get_the_same_secrets()
    {
        await _cli.RunAsync(_init);
        var before = Files();
        Assert.Equal(ExitCode.Ok, (await _cli.RunAsync(_init)).Code);
        Assert.Equal(before, Files());
        Assert.Equal(ExitCode.Ok, (await _cli.RunAsync([.. _init.Select(word => word == "helm" ? "azure" : word)])).Code);
        Assert.Equal(before, Files().Where(file => before.ContainsKey(file.Key)).ToDictionary());
    }

    [Fact]
    public async Task A_run_that_was_cut_off_goes_on_with_the_keys_that_it_has()
    {
        await _cli.RunAsync(_init);
        foreach (var file in new[] { "genesis.json", "values.json", "tokens/redis", "nodes/worker-2.key" })
            File.Delete(PathOf(file));
        var before = Files();
        Assert.Equal(ExitCode.Ok, (await _cli.RunAsync(_init)).Code);
        Assert.Equal(before, Files().Where(file => before.ContainsKey(file.Key)).ToDictionary());
    }

    [Theory, InlineData("log.key"), InlineData("nodes/worker-1.key"), InlineData("fleets/gpu.key"), InlineData("tokens/postgres"), InlineData("api-keys")]
    public async Task A_lost_secret_is_named_and_not_replaced(string file)
    {
        await _cli.RunAsync(_init);
        File.Delete(PathOf(file));
        var before = Files();
        var ran = await _cli.RunAsync(_init);
        Assert.Equal(ExitCode.Usage, ran.Code);
        Assert.Contains($"{PathOf(file)} is missing", ran.Error);
        Assert.Equal(before, Files());
    }

    [Fact]
    public async Task A_later_fleet_gets_a_key_and_needs_a_vote_and_other_members_are_refused()
    {
        Assert.DoesNotContain("vote", (await _cli.RunAsync([.. _init, "--fleet", "t4", "--fleet", "cpu"])).Error);
        var genesis = File.ReadAllText(PathOf("genesis.json"));
        var ran = await _cli.RunAsync([.. _init, "--fleet", "a100"]);
        Assert.Contains($"lacks the fleet key {PublicOf(Values["secrets"]!["fleetKeys"]!["a100"]).Text}", ran.Error);
        Assert.Equal(["a100", "cpu", "t4"], Values["fleets"]!.AsObject().Select(fleet => fleet.Key));
        Assert.Contains("A genesis never changes", (await _cli.RunAsync([.. _init, .. Member("zoe", "approver")])).Error);
        Assert.Contains("A genesis never changes", (await _cli.RunAsync([.. _init.Select(word => word == "lab" ? "other" : word)])).Error);
        Assert.Equal(genesis, File.ReadAllText(PathOf("genesis.json")));
    }

    [Fact]
    public async Task Wrong_input_is_refused_and_leaves_nothing_behind()
    {
        string[][] wrong =
        [
            [.. _init, "--fleet", "Big GPUs"], [.. _init, "--fleet", "redis"], [.. _init, "--fleet", "../x"], [.. _init, "--node", "http://127.0.0.1:1"],
            [.. _init, .. Member("agent", "deployer")], _init[..^4], [.. _init.Select(word => word == "helm" ? "aws" : word)],
            [.. _init.Select(word => word == "lab" ? "my lab" : word)], [.. _init.Select(word => word == "helm" ? "azure" : word), "--fleet", "cpu"],
            [_init[0], .. _init[3..]],
        ];
        foreach (var words in wrong)
            Assert.Equal(ExitCode.Usage, (await _cli.RunAsync(words)).Code);
        Assert.False(Directory.Exists(PathOf("")));
    }

    [Fact]
    public async Task Other_files_in_the_folder_are_never_changed()
    {
        string[] init = [.. _init.Select(word => word == PathOf("") ? _folder.Path : word)];
        var (ignored, keys) = (_folder.Write(".gitignore", "bin/"), _folder.Write("api-keys", "# of another mesh"));
        Assert.Contains("api-keys already exists", (await _cli.RunAsync(init)).Error);
        Assert.Equal("# of another mesh", File.ReadAllText(keys));
        File.Delete(keys);
        Assert.Equal(ExitCode.Ok, (await _cli.RunAsync(init)).Code);
        Assert.Equal("bin/", File.ReadAllText(ignored));
    }

    private string PathOf(string file) => Path.GetFullPath(Path.Combine(_folder.Path, "made", file));

    private Dictionary<string, string> Files() =>
        Directory.GetFiles(PathOf(""), "*", SearchOption.AllDirectories).ToDictionary(file => file, File.ReadAllText);

    private VerifierKey PublicOf(JsonNode? secret)
    {
        using var key = SigningKey.Load(_folder.Write("mounted.key", (string)secret!), isMounted: true);
        return key.Verifier;
    }

    private static string[] Member(string name, string roles)
    {
        using var key = SigningKey.Create(name);
        return ["--member", $"{name}={key.Verifier.Text}:{roles}"];
    }
}
