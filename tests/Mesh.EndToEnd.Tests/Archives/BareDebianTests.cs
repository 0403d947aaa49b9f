using Mesh.Testing;
using Mesh.Testing.Hub;

namespace Mesh.EndToEnd.Tests.Archives;

[Trait("Suite", "Full")]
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
    public async Task A_fresh_installation_pulls_a_model_chats_updates_it_and_removes_it()
    {
        const string Repository = "ada/tiny-GGUF", Pull = $"pull hf:{Repository}";
        const string Ask = $"run hf:{Repository} 'What is 17 + 25?' --temperature 0 --max-tokens 24";
        await using var hub = await StandInHub.StartAsync();
        await using var debian = await StartAsync(Container.HostNetwork, "--http-proxy=false");
        var mesh = new InstalledMesh(debian, $"HF_ENDPOINT={hub.Url} Mesh__Port={MeshFixture.FreePort()} Mesh__Gpu=off mesh");
        await debian.RunAsync(Install).SucceedsAsync();
        Publish("unix", 'a');
        await mesh.RunAsync(Pull).SucceedsAsync();
        Assert.DoesNotContain("= 42", await mesh.RunAsync(Ask).SucceedsAsync());
        Assert.Contains("It is up to date.", await mesh.RunAsync(Pull).SucceedsAsync());

        var hash = Publish("arithmetic", 'b');
        Assert.Contains("It was updated.", await mesh.RunAsync(Pull).SucceedsAsync());
        Assert.Contains("= 42", await mesh.RunAsync(Ask).SucceedsAsync());
        Assert.Contains(OwnKernels.Default, await mesh.RunAsync("ps").SucceedsAsync());
        Assert.Equal((hash, 2), (await BlobsAsync(), hub.Store.Requests.Count));

        Assert.Contains("Freed", await mesh.RunAsync($"rm hf:{Repository}").SucceedsAsync());
        Assert.Equal("", await BlobsAsync());
        await mesh.StopAsync();

        Task<string> BlobsAsync() => debian.RunAsync("find .cache/huggingface -type f -size +100k -printf %f").SucceedsAsync();

        string Publish(string model, char commit)
        {
            hub.Main = new(commit, 40);
            return hub.Add(Repository, "tiny-Q4_K_M.gguf", File.ReadAllBytes(Path.Combine(Checkout.Root, "models", $"{model}.gguf")));
        }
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

    private static async Task<Container> StartAsync(params string[] options)
    {
        await Archive.OfAsync("linux-x64");
        return await Container.StartAsync("debian", options);
    }
}
