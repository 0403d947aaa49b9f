using System.Text.Json;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.LastRelease;

/// <summary>The command of a release, and a machine that joins with it, in today's mesh.</summary>
public abstract class CommandContract(MeshForARelease mesh)
{
    private const int Stop = 19;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    [SkippableFact]
    public async Task It_chats_votes_and_verifies()
    {
        await ReadyAsync();
        Assert.Contains(Receipts.Answer, await RunAsync("chat", "arithmetic", Receipts.Question, "--temperature", "0"));
        Assert.Contains("dev, configuration", await RunAsync("status"));
        await mesh.Release.VoteInAsync(mesh.Data, "rate-limit", "2000");
        Assert.Equal(2000, (await new People(mesh.Router, mesh.Data).ConfigurationAsync()).Security?.RateLimit);
        Assert.Contains("It is in the ledger", await RunAsync("verify", await Receipts.RecordedAsync(mesh.Router, mesh.Data, "mesh")));
        Assert.Contains("which is active", await RunAsync("ledger", "verify"));
    }

    [SkippableFact]
    public async Task Its_machine_serves_an_answer_and_takes_a_new_configuration()
    {
        await ReadyAsync();
        await using var machine = new JoinedProcess(Path.Combine(mesh.Data, "sam"), await mesh.InviteAsync("sam"), program: mesh.Release.Tool);
        await mesh.AnswersAsync("sam", machine);
        Assert.Contains("sam (untrusted)", await RunAsync("verify", await Receipts.RecordedAsync(mesh.Router, mesh.Data, "sam")));

        var dry = await RunAsync("propose", "rate-limit", "3000", "--dry-run", "--json");
        Assert.Equal("sam", JsonElement.Parse(dry.Split('\n')[0]).GetProperty("after").GetProperty("machines")[0].GetProperty("name").GetString());
        var proposal = await mesh.Release.VoteInAsync(mesh.Data, "rate-limit", "3000");
        var version = JsonElement.Parse(await mesh.Router.GetStringAsync("/governance/history")).GetProperty("history")[0];
        var stored = JsonElement.Parse(await mesh.Router.GetStringAsync($"/governance/configuration/{version.GetProperty("version")}"));
        Assert.All([version.GetProperty("before"), version.GetProperty("after"), stored], shown => Assert.Equal(1, shown.GetProperty("machines").GetArrayLength()));
        var kept = Path.Combine(mesh.Data, "sam", "nodes", "sam", "configuration.json");
        await Eventually.HoldsAsync(() => Task.FromResult(File.Exists(kept) && File.ReadAllText(kept).Contains(proposal)), "sam has the new version", Limit, () => machine.Said);
        var (_, table) = await MeshTool.RunAsync(mesh.Data, "machines");
        var (_, json) = await MeshTool.RunAsync(mesh.Data, "machines", "--json");
        Assert.Contains("Upgrade sam:", table);
        Assert.Contains("\"upgrade\":[\"sam\"]", json);
        await RunAsync("ledger", "verify");
    }

    [SkippableFact]
    public async Task It_still_verifies_after_the_router_has_lost_its_seed()
    {
        await ReadyAsync();
        await Receipts.RecordedAsync(mesh.Router, mesh.Data);
        // Stopped first, so that it does not write the file again.
        await mesh.SignalAsync("router", Stop, Limit);
        File.Delete(Path.Combine(mesh.Data, "nodes", "router", "audits.json"));
        await mesh.ReplaceAsync("router", Limit);
        await Eventually.AnswersAsync(async () => await mesh.TryAskAsync("arithmetic") is not null && await mesh.TryAskAsync("mesh") is not null, "the router is back", Limit);
        await ReadyAsync();

        Assert.Contains("It is in the ledger", await RunAsync("verify", await Receipts.RecordedAsync(mesh.Router, mesh.Data)));
        await RunAsync("ledger", "verify");
        var (code, said) = await MeshTool.RunAsync(mesh.Data, "ledger", "verify");
        Assert.True(code == 0 && said.Contains("router lost an audit seed"), said);
    }

    private async Task ReadyAsync()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        await new People(mesh.Router, mesh.Data).ReadyAsync(Limit);
    }

    private Task<string> RunAsync(params string[] arguments) => mesh.Release.RunAsync(mesh.Data, arguments);
}

[Trait("Suite", "Full")]
public sealed class CommandOfTheLastRelease(MeshForTheLastRelease mesh) : CommandContract(mesh), IClassFixture<MeshForTheLastRelease>;

[Trait("Suite", "Full")]
public sealed class CommandOfFormat10(MeshForFormat10 mesh) : CommandContract(mesh), IClassFixture<MeshForFormat10>;

[Trait("Suite", "Full")]
public sealed class CommandOfFormat6(MeshForFormat6 mesh) : CommandContract(mesh), IClassFixture<MeshForFormat6>;

public sealed class MeshForTheLastRelease() : MeshForARelease(ReleaseBuild.Last);

public sealed class MeshForFormat10() : MeshForARelease(ReleaseBuild.OfFormat10);

public sealed class MeshForFormat6() : MeshForARelease(ReleaseBuild.OfFormat6);

public abstract class MeshForARelease(ReleaseBuild release) : JoinableMesh("embedded", TwoPorts())
{
    private string? _missing;

    public ReleaseBuild Release => release;

    public override string? Missing => _missing;

    public override async Task InitializeAsync()
    {
        _missing = await release.EnsureAsync();
        await base.InitializeAsync();
    }
}
