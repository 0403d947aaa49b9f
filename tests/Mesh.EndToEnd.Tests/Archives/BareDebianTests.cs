namespace Mesh.EndToEnd.Tests.Archives;

[Trait("Tier", "Full")]
public sealed class BareDebianTests
{
    private const string Install = "sh /release/install.sh";

    [SkippableFact]
    public async Task Without_dotnet_or_root_it_installs_answers_is_governed_and_keeps_its_data_through_an_upgrade()
    {
        await using var debian = await StartAsync();
        var mesh = new InstalledMesh(debian);
        Assert.Matches(@"^Installed mesh \S+ as /home/ann/.local/bin/mesh.$", await debian.RunAsync(Install).SucceedsAsync());
        Assert.DoesNotMatch("dotnet|dapr init|AppHost", await mesh.RunAsync("doctor").SucceedsAsync());
        Assert.Contains("ExecStart=/home/ann/.local/bin/mesh ", await mesh.RunAsync("service install --print").SucceedsAsync());
        await mesh.AnswersAsync("/model.gguf");
        await mesh.VoteAsync();
        await mesh.HaltAsync();
        var ledger = await LedgerAsync();

        await debian.RunAsync($"cp /release/mesh-linux-x64.* . && echo damage >>mesh-linux-x64.tar.gz && {Install} .").FailsAsync("SHA-256");
        await debian.RunAsync($"{Install} --uninstall").FailsAsync("A mesh is running.");
        Assert.Contains("The earlier version is still running.", await debian.RunAsync(Install).SucceedsAsync());
        Assert.Equal("2", await debian.RunAsync("ls .local/lib/mesh | wc -l").SucceedsAsync());
        await mesh.StopAsync();
        await debian.RunAsync(Install).SucceedsAsync();
        Assert.Equal("1", await debian.RunAsync("ls .local/lib/mesh | wc -l").SucceedsAsync());

        await mesh.StartAsync("up /model.gguf");
        await mesh.IsHaltedAsync();
        Assert.StartsWith(ledger, await LedgerAsync());
        await mesh.RunAsync("resume --reason 'it is over' --as ada --as cleo --yes").SucceedsAsync();
        await mesh.AnswersAsync();
        await mesh.StopAsync();

        await debian.RunAsync($"{Install} --uninstall").SucceedsAsync();
        Assert.Equal("", await debian.RunAsync("find .local ! -type d").SucceedsAsync());
        await debian.RunAsync("test -f .mesh/governance/members/ada.key").SucceedsAsync();

        Task<string> LedgerAsync() => mesh.RunAsync("ledger tail --lines 100 --json").SucceedsAsync();
    }

    [SkippableFact]
    public async Task The_installer_names_a_library_that_the_system_lacks()
    {
        await using var debian = await StartAsync();
        await debian.AsRootAsync("sh", "-c", "rm /usr/lib/*/libssl.so.* && ldconfig");
        Assert.EndsWith("apt-get install libssl3", await debian.RunAsync(Install).SucceedsAsync());
        await debian.AsRootAsync("sh", "-c", "rm /usr/lib/*/libstdc++.so.* && ldconfig");
        await debian.RunAsync(Install).FailsAsync("apt-get install libstdc++6 libssl3");
    }

    private static async Task<Container> StartAsync()
    {
        await Archive.OfAsync("linux-x64");
        return await Container.StartAsync("debian", []);
    }
}
