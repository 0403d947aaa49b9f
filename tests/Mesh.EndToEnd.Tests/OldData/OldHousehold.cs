using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Mesh.EndToEnd.Tests.Household;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Testing;
using Mesh.Testing.Hub;
using Mesh.Testing.Models;

namespace Mesh.EndToEnd.Tests.OldData;

/// <summary>Today's programs on the folders that <c>tests/released/data/write</c> has packed.</summary>
/// <remarks>Their clock starts a minute after the archive was written, because responses, records, budgets and sign-ins expire.</remarks>
internal sealed class OldHousehold(StandInHub hub) : IAsyncDisposable
{
    /// <summary>Keys count only at the address of <c>--host</c>.</summary>
    private const string Host = "127.0.0.2";

    private readonly TemporaryFolder _folder = new();
    private readonly List<HomeComputer> _computers = [];
    private readonly int _gateway = JoinableMesh.TwoPorts();
    private JsonNode _fixture = null!;
    private long _clockOffset;

    /// <summary>It has no files, so nothing can be downloaded again.</summary>
    public StandInHub Hub => hub;

    /// <summary>A key, an id or an answer that the script has noted.</summary>
    public string this[string note] => (string)_fixture["notes"]![note]!;

    public static async Task<OldHousehold> UnpackAsync(int format, string suffix = "")
    {
        Skip.If(!File.Exists("/usr/bin/faketime"), "There is no faketime (Debian's package faketime).");
        var models = Directory.GetFiles(Path.Combine(Checkout.Root, "models"), "*.gguf").ToDictionary(file => $"models/{Path.GetFileName(file)}");
        (models["models/eyes.gguf"], models["models/eyes.projector"]) = (TodayModels.Path("qwen35"), TodayModels.Projector("qwen35"));

        var old = new OldHousehold(await StandInHub.StartAsync());
        await OldArchive.UnpackAsync($"format-{format}{suffix}", old._folder.Path);
        old._fixture = JsonNode.Parse(await File.ReadAllTextAsync(old.PathOf("fixture.json")))!;
        old._clockOffset = (long)old._fixture["written"]! + 60 - DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        foreach (var (path, name) in old._fixture["models"]!.AsObject())
            models[path] = models[$"models/{name}"];
        foreach (var (path, source) in models)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(old.PathOf(path))!);
            File.Copy(source, old.PathOf(path));
        }
        return old;
    }

    public string PathOf(string name) => Path.Combine(_folder.Path, name);

    /// <param name="folder">Its data folder in the archive. Null: it has an empty one.</param>
    public HomeComputer Computer(string? folder)
    {
        // The archive's paths of models lead into the current folder.
        var computer = new HomeComputer { Program = ["env", "-C", _folder.Path, .. Running.Tool] };
        _computers.Add(computer);
        computer.Set(
            $"HF_HOME={PathOf("hub")}", $"HF_ENDPOINT={hub.Url}", "LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1", $"FAKETIME={_clockOffset:+0;-0}",
            "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "NO_FAKE_STAT=1");
        if (folder is null)
            return computer;
        Directory.Delete(computer.Data);
        Directory.Move(PathOf(folder), computer.Data);
        if (Directory.Exists(Path.Combine(computer.Data, "joined")))
            Relocate(Path.Combine(computer.Data, "joined"));
        return computer;
    }

    public Running Serve(HomeComputer home, params string[] words) => home.Start([
        "serve", .. words, "--host", Host, "--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={_gateway}",
        "--Mesh:SelfPrompt:Interval=00:00:00"]);

    /// <summary>Waits until governance takes proposals.</summary>
    public async Task<Running> ServeAsync(HomeComputer home, params string[] words)
    {
        var mesh = Serve(home, words);
        await mesh.SaysAsync("Router:");
        await new People(home.Http, home.Data).ReadyAsync(Running.Limit);
        return mesh;
    }

    /// <summary>Asks what the script asked the release, with the same keys. Each answer must have all that the release's had.</summary>
    public async Task AnswersAsReleasedAsync(HomeComputer home, Func<string, bool> isWanted)
    {
        var pages = _fixture["pages"]!.AsArray().Where(page => isWanted((string)page!["path"]!)).ToList();
        Assert.NotEmpty(pages);
        foreach (var page in pages)
        {
            var (path, key, released) = ((string)page!["path"]!, (string?)page["key"], (string)page["answer"]!);
            var (status, today) = await AskAsync(home, key is null ? null : this[key], path, page["body"]);
            Assert.True(status == 200, $"{path} for {key ?? "the owner"}: {status} {today}");
            if (released.StartsWith('{'))
                ReleasedAnswers.Holds(ReleasedAnswers.ArrayOf(released), ReleasedAnswers.ArrayOf(today), $"{path} for {key ?? "the owner"}");
            else
                Assert.Equal(released, today);
        }
    }

    public static async Task<(int Status, string Body)> AskAsync(HomeComputer home, string? key, string path, object? body = null)
    {
        var url = key is null ? path : $"http://{Host}:{home.Http.BaseAddress!.Port}{path}";
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, url);
        request.Content = body is null ? null : JsonContent.Create(body);
        request.Headers.Authorization = key is null ? null : new("Bearer", key);
        using var response = await home.Http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var computer in _computers)
            await computer.DisposeAsync();
        await hub.DisposeAsync();
        _folder.Dispose();
    }

    /// <summary>The only edits: a machine remembers the home's ports, which may be taken here, and the place of its own folder.</summary>
    private void Relocate(string machine)
    {
        var (membership, served) = (Path.Combine(machine, "joined.json"), Path.Combine(machine, "served.txt"));
        var joined = JsonNode.Parse(File.ReadAllText(membership))!;
        joined["gateways"] = new JsonArray($"127.0.0.1:{_gateway}");
        File.WriteAllText(membership, joined.ToJsonString());
        if (File.Exists(served))
            File.WriteAllText(served, File.ReadAllText(served).Replace("/tmp/old-mesh/laptop/joined", machine));
    }
}
