using Mesh.Hosting.Starting;
using Mesh.Hub;
using Mesh.Platform.Catalog;
using Mesh.Testing;
using Mesh.Testing.Hub;

namespace Mesh.Hosting.Tests.Starting;

public sealed class NamedModelsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Names_get_their_files_without_a_download_and_paths_stay()
    {
        await using var hub = await StandInHub.StartAsync();
        hub.Add("ada/tiny-GGUF", "tiny-Q4_K_M.gguf", 300_000);
        Assert.Equal("/one.gguf;hf:ada/tiny-GGUF/tiny-Q4_K_M.gguf;/other", await ToFilesAsync("/one.gguf;hf:ada/tiny-GGUF;/other", hub.Url));
        Assert.Single(hub.Requests);
        Assert.Empty(hub.Store.Requests);
    }

    [Fact]
    public async Task Addresses_get_their_files_too_and_a_semicolon_in_a_file_name_ends_no_entry()
    {
        await using var hub = await StandInHub.StartAsync();
        hub.Add("ada/tiny-GGUF", "tiny-Q4_K_M.gguf", 300_000);
        var models = await ToFilesAsync($"{hub.Url}/ada/tiny-GGUF/tree/main; hf.co/ada/tiny-GGUF/blob/v1/a%3Bb.gguf", hub.Url);
        Assert.Equal(["hf:ada/tiny-GGUF/tiny-Q4_K_M.gguf", "hf:ada/tiny-GGUF@v1/a;b.gguf"], ModelCatalog.Read(models, _folder.Path).Select(s => s.ModelPath));
    }

    [Fact]
    public async Task What_is_there_is_named_without_a_network()
    {
        var hub = await StandInHub.StartAsync();
        var url = hub.Url;
        hub.Add("ada/tiny-GGUF", "tiny-Q4_K_M.gguf", 300_000);
        using (var fetch = new ModelFetch(HubSettings.From(Variables(url).GetValueOrDefault), TextWriter.Null, isTerminal: false, TimeProvider.System))
            await fetch.GetAsync("hf:ada/tiny-GGUF");
        await hub.DisposeAsync();
        Assert.Equal("hf:ada/tiny-GGUF/tiny-Q4_K_M.gguf", await ToFilesAsync("hf:ada/tiny-GGUF", url));
    }

    [Fact]
    public async Task Without_names_nothing_is_asked_or_changed() => Assert.Equal(@"C:\models; D:\x.gguf", await ToFilesAsync(@"C:\models; D:\x.gguf", "no address"));

    [Fact]
    public async Task Names_that_are_kept_need_no_hub()
    {
        const string Models = "hf:ada/tiny-GGUF:Q8_0;qwen3.5:4b";
        Assert.Equal(Models, await NamedModels.ToFilesAsync(Models, Variables("no address").GetValueOrDefault, TextWriter.Null, false, keepsNames: true));
    }

    [Fact]
    public async Task What_cannot_be_had_ends_the_start_with_what_to_do()
    {
        await using var hub = await StandInHub.StartAsync();
        var url = hub.Url;
        await hub.DisposeAsync();
        var fault = await Assert.ThrowsAsync<StartException>(() => ToFilesAsync("hf:ada/tiny-GGUF", url));
        Assert.StartsWith("Mesh__Models: hf:ada/tiny-GGUF is not on this machine.", fault.Message);
        Assert.Contains("mesh models pull", fault.Message);
        Assert.Contains("preset:qwen2.5", (await Assert.ThrowsAsync<StartException>(() => ToFilesAsync("preset:none", url))).Message);
    }

    private Task<string> ToFilesAsync(string models, string endpoint) =>
        NamedModels.ToFilesAsync(models, Variables(endpoint).GetValueOrDefault, TextWriter.Null, isTerminal: false);

    private Dictionary<string, string> Variables(string endpoint) => new() { ["HF_HOME"] = _folder.Path, ["HF_ENDPOINT"] = endpoint };
}
