using Mesh.Hub;
using Mesh.Platform.Catalog;
using Mesh.Testing;
using Mesh.Testing.Hub;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Downloads;

public sealed class ModelsVerbTests : IAsyncLifetime, IDisposable
{
    private const string Name = "hf:ada/tiny-GGUF:Q4_K_M";
    private readonly TemporaryFolder _folder = new();
    private CommandLine _cli = null!;
    private StandInHub _hub = null!;

    public async Task InitializeAsync()
    {
        _hub = await StandInHub.StartAsync();
        _hub.Add("ada/tiny-GGUF", "tiny-Q4_K_M.gguf", 300_000);
        _cli = new("", _folder.Path) { Variables = { ["HF_HOME"] = _folder.Path, ["HF_ENDPOINT"] = _hub.Url } };
    }

    public async Task DisposeAsync() => await _hub.DisposeAsync();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_model_is_pulled_listed_and_removed()
    {
        var pulled = await RunAsync(ExitCode.Ok, "pull", "hf:ada/tiny-GGUF");
        Assert.True(File.Exists(pulled.Line), pulled.Output);
        Assert.Contains("tiny-Q4_K_M.gguf 100 % of 300 kB", pulled.Error);
        Assert.Equal($"{Name} is up to date.", (await RunAsync(ExitCode.Ok, "pull", Name)).Error.Trim());
        Assert.Equal($"{Name}   300 kB  {pulled.Line}", (await RunAsync(ExitCode.Ok, "list")).Line);
        Assert.Equal($"Removed {Name}: freed 300 kB.", (await RunAsync(ExitCode.Ok, "remove", Name)).Line);
        Assert.Contains("mesh models list", (await RunAsync(ExitCode.Refused, "remove", Name)).Error);
        var none = await RunAsync(ExitCode.Ok, "list");
        Assert.Equal("", none.Output);
        Assert.Contains("mesh models pull", none.Error);
    }

    [Fact]
    public async Task An_address_does_for_a_name()
    {
        var pulled = await RunAsync(ExitCode.Ok, "pull", $"{_hub.Url}/ada/tiny-GGUF");
        Assert.Equal(pulled.Line, (await RunAsync(ExitCode.Ok, "pull", "https://huggingface.co/ada/tiny-GGUF/blob/main/tiny-Q4_K_M.gguf")).Line);
        Assert.StartsWith($"Removed {Name}:", (await RunAsync(ExitCode.Ok, "remove", $"{_hub.Url}/ada/tiny-GGUF:Q4_K_M?token=x")).Line);
    }

    [Fact]
    public async Task Presets_say_what_they_cost_before_the_download()
    {
        var presets = (await RunAsync(ExitCode.Ok, "list", "--presets")).Output;
        Assert.Contains("preset:qwen2.5: ", presets);
        Assert.Contains("licence Apache-2.0", presets);
        Assert.Contains(Path.Combine(Checkout.Root, "models", "smollm2", "experts.json"), presets);
        // This hub does not have them.
        Assert.Contains("licence Apache-2.0", (await RunAsync(ExitCode.Refused, "pull", "preset:qwen2.5")).Error);
    }

    [Fact]
    public async Task What_fails_ends_with_its_exit_code()
    {
        Assert.Contains("hf:OWNER/REPO", (await RunAsync(ExitCode.Usage, "pull", "tiny")).Error);
        Assert.Contains("It has Q4_K_M.", (await RunAsync(ExitCode.Refused, "pull", "hf:ada/tiny-GGUF:Q8_0")).Error);
        _hub.Store.Troubles.Enqueue(new() { IsWrong = true });
        await RunAsync(ExitCode.Unverified, "pull", Name);
        await _hub.DisposeAsync();
        Assert.Contains("on another machine", (await RunAsync(ExitCode.Unreachable, "pull", Name)).Error);
    }

    [Fact]
    public async Task A_file_that_one_has_is_found_by_its_name_without_a_network()
    {
        const string Sums = "hf:ada/sums-GGUF/sums.gguf";
        Assert.Contains("mesh models pull", Assert.Throws<CatalogException>(Local).Message);
        var copy = (await RunAsync(ExitCode.Ok, "pull", Sums, "--from", Checkout.Model("arithmetic"))).Line;
        Assert.Equal(await File.ReadAllBytesAsync(Checkout.Model("arithmetic")), await File.ReadAllBytesAsync(copy));
        Assert.Equal(copy, (await RunAsync(ExitCode.Ok, "pull", Sums)).Line);
        Assert.Equal(copy, Local());
        Assert.Equal(copy, (await RunAsync(ExitCode.Ok, "pull", Sums, "--from", Checkout.Model("arithmetic"))).Line);
        Assert.Contains("mesh models remove", (await RunAsync(ExitCode.Usage, "pull", Sums, "--from", Checkout.Model("unix"))).Error);
        await RunAsync(ExitCode.Ok, "remove", Sums);
        Assert.False(File.Exists(copy));
        Assert.Empty(_hub.Requests);

        string Local() => LocalExperts.Read(Sums, _folder.Path, _cli.Variables.GetValueOrDefault).Single().ModelPath;
    }

    [Fact]
    public async Task A_wrong_file_is_not_taken()
    {
        var model = Checkout.Model("unix");
        Assert.Contains("SHA-256", (await RunAsync(ExitCode.Unverified, "pull", "preset:smollm2", "--from", model)).Error);
        Assert.Contains("not a GGUF file", (await RunAsync(ExitCode.Usage, "pull", "preset:smollm2", "--from", Path.Combine(Checkout.Root, "README.md"))).Error);
        Assert.Contains("does not exist", (await RunAsync(ExitCode.Usage, "pull", "preset:smollm2", "--from", "absent.gguf")).Error);
        Assert.Contains("a single file", (await RunAsync(ExitCode.Usage, "pull", Name, "--from", model)).Error);
        Assert.Contains("one name", (await RunAsync(ExitCode.Usage, "pull", Name, Name, "--from", model)).Error);
        Assert.Equal("", (await RunAsync(ExitCode.Ok, "list")).Output);
    }

    private async Task<Ran> RunAsync(int code, params string[] arguments)
    {
        var ran = await _cli.RunAsync(["models", .. arguments]);
        Assert.True(code == ran.Code, $"{ran.Code}: {ran.Error}");
        return ran;
    }
}
