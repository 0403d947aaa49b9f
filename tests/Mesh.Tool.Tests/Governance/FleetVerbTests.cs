using System.Text.Json;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Ledger.Signing;

namespace Mesh.Tool.Tests.Governance;

public sealed class FleetVerbTests : ServedTests
{
    private string KeyFile => Path.Combine(Mesh.Data, "gpus.key");

    [Fact]
    public async Task A_key_is_made_once_and_only_its_public_half_is_printed()
    {
        var ran = await Cli.RunAsync("fleet", "key", "gpus", "--out", KeyFile);
        using var key = SigningKey.Load(KeyFile);
        Assert.Equal(key.Verifier.Text, ran.Line);
        Assert.Equal(ExitCode.Usage, (await Cli.RunAsync("fleet", "key", "gpus", "--out", KeyFile)).Code);
        Assert.Equal(ExitCode.Usage, (await Cli.RunAsync("fleet", "key", "My.Fleet", "--out", KeyFile + "2")).Code);

        var secret = (await File.ReadAllTextAsync(KeyFile)).Trim();
        var mistaken = await Cli.RunAsync("fleet", "add", "worker", secret, "--dry-run");
        Assert.Equal(ExitCode.Usage, mistaken.Code);
        Assert.DoesNotContain(secret[^20..], mistaken.Output + mistaken.Error);
    }

    [Fact]
    public async Task A_fleet_is_proposed_by_its_role_and_key()
    {
        Assert.Equal(0, JsonElement.Parse((await Cli.RunAsync("fleet", "list", "--json")).Output).GetArrayLength());
        var key = (await Cli.RunAsync("fleet", "key", "gpus", "--out", KeyFile)).Line;
        var ran = await Cli.RunAsync("fleet", "add", "worker", key, "--as", "ada", "--reason", "x");
        Assert.True(ran.Code == 0, ran.Error);
        Assert.Contains("The fleet gpus is admitted", ran.Error);
        var fleet = Assert.IsType<AdmitFleet>(Mesh.State.Find(ran.Line).Act.Operation).Fleet;
        Assert.Equal(("gpus", NodeKind.Worker, key), (fleet.Name, fleet.Role, fleet.Keys.Single()));
    }

    [Fact]
    public async Task Every_other_change_names_a_fleet_that_must_exist()
    {
        var key = (await Cli.RunAsync("fleet", "key", "gpus", "--out", KeyFile)).Line;
        foreach (var words in new string[][] { ["revoke", "gpus"], ["add-key", key], ["remove-key", key], ["format", "gpus", "25"] })
            Assert.Contains("'gpus' is not a fleet", (await Cli.RunAsync(["fleet", .. words, "--dry-run"])).Error);
    }
}
