using System.Text.Json;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Platform.Catalog;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.LastRelease;

/// <summary>Today's mesh on what a home and a laptop of the release of format 20 have decided and noted.</summary>
[Trait("Suite", "Full")]
public sealed class HouseholdOfFormat20 : IDisposable
{
    private const string Right = "^200 mesh .*= 42", Wrong = "^200 mesh (?!.*= 42)";

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = JoinableMesh.TwoPorts();

    private string[] Gateway => ["--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={_port}"];

    public void Dispose() => _folder.Dispose();

    [SkippableFact]
    public async Task Voters_a_tuned_model_and_the_first_model_are_used()
    {
        await using var desk = await UpgradedComputer.CreateAsync();
        var (home, catalogue) = (desk.Home, WriteCatalogue());
        await desk.ServeAsync(catalogue);
        await home.AnswersAsync("both", Right);
        await home.DecideAsync("voters", "code");
        await home.DecideAsync("voters", "code", "--ensemble", "both");
        await home.DecideAsync("model", "adder", "--context", "128", "--keep-alive", "30m");
        await home.AnswersAsync("mesh", Wrong);
        var holds = await desk.RememberAsync("/governance/configuration", "/governance/history");
        await desk.UpgradeAsync();

        Assert.Equal("code", new FirstModel(home.Data, catalogue).Read()?.Id.Value);
        await desk.ServeAsync(catalogue);
        await holds();
        Assert.Matches(Wrong, await home.ChatAsync("mesh"));
        Assert.Matches(Wrong, await home.ChatAsync("both"));
        Assert.Matches(Right, await home.ChatAsync("adder"));
        Assert.Contains("\"context_length\":128", await home.AskAsync("/mesh/experts?only=sums"));
        Assert.Contains("keep-alive 30m, context 128", await home.RunAsync("list"));
        await home.RunAsync("ledger", "verify");
    }

    [SkippableFact]
    public async Task A_backup_a_restored_home_and_its_laptop_go_on()
    {
        await using UpgradedComputer first = await UpgradedComputer.CreateAsync(), desk = await UpgradedComputer.CreateAsync(),
            laptop = await UpgradedComputer.CreateAsync();
        var (released, todays) = (Path.Combine(_folder.Path, "released.backup"), Path.Combine(_folder.Path, "todays.backup"));
        await (await first.ServeAsync([WriteCatalogue(), "--lan", .. Gateway])).SaysAsync("can join with");
        var machine = laptop.Start("join", $"127.0.0.1:{_port}", "--name", "sam");
        await first.Home.RunAsync("pair", await machine.SaysAsync(Running.Digits), "--own");
        await machine.SaysAsync("answers in the mesh");
        await first.Home.RunAsync("backup", released);
        await laptop.StopAsync();
        await first.UpgradeAsync();
        await desk.Home.RunAsync("restore", released);
        await desk.ServeAsync(Gateway);
        await laptop.Start("join").SaysAsync("answers in the mesh");
        await laptop.UpgradeAsync();
        await desk.UpgradeAsync();

        // No home runs, so the laptop has these names only from its own list.
        await laptop.Start("join").SaysAsync("Chat at");
        await laptop.Home.AnswersAsync("adder", "^200 alone .*= 42");
        await laptop.StopAsync();

        // The laptop has noted the number of the restored home. Both homes open to machines without --lan.
        await first.Home.RunAsync("backup", todays);
        await (await first.ServeAsync([WriteCatalogue(), .. Gateway])).SaysAsync("can join with");
        await laptop.Start("join").SaysAsync("is an old home");
        await laptop.StopAsync();
        await first.StopAsync();
        await (await desk.ServeAsync(Gateway)).SaysAsync("can join with");
        await laptop.Start("join").SaysAsync("answers in the mesh");
        await laptop.StopAsync();
        await desk.StopAsync();

        // Today's backup has its models from the release's last start.
        foreach (var backup in (string[])[released, todays])
        {
            await using var next = new UpgradedComputer();
            await next.Home.RunAsync("restore", backup);
            await next.ServeAsync(Gateway);
            await next.Home.AnswersAsync("adder", Right);
            Assert.Contains("\"sam\"", await next.Home.AskAsync("/governance/configuration"));
        }
    }

    [SkippableFact]
    public async Task A_laptop_that_must_not_answer_alone_still_does_not()
    {
        await using UpgradedComputer desk = await UpgradedComputer.CreateAsync(), laptop = await UpgradedComputer.CreateAsync();
        await (await desk.ServeAsync([WriteCatalogue(), "--lan", .. Gateway])).SaysAsync("can join with");
        await desk.Home.DecideAsync("alone", "off");
        var machine = laptop.Start("join", $"127.0.0.1:{_port}", "--name", "sam");
        await desk.Home.RunAsync("pair", await machine.SaysAsync(Running.Digits), "--own");
        await machine.SaysAsync("answers in the mesh");
        await laptop.UpgradeAsync();
        await desk.UpgradeAsync();

        laptop.Start("join");
        await laptop.Home.AnswersAsync("adder", @"^\d{3} ");
        Assert.Matches("^503 .*alone", await laptop.Home.ChatAsync("adder"));
        await desk.ServeAsync([WriteCatalogue(), .. Gateway]);
        await laptop.Home.AnswersAsync("adder", Right);
        await desk.Home.RunAsync("ledger", "verify");
    }

    private string WriteCatalogue()
    {
        string[] aliases = ["adder"], both = ["sums", "code"];
        object[] experts = [new { name = "sums", path = JoinedProcess.Model, aliases }, new { name = "code", path = Running.Model }];
        return _folder.Write("catalogue.json", JsonSerializer.Serialize(new { experts, ensembles = new[] { new { name = "both", experts = both } } }));
    }
}
