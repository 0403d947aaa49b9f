using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Household;

/// <summary>Votes on how and where a model runs, with a home and a laptop that has joined with a model of its own.</summary>
[Trait("Suite", "Full")]
public sealed class TuningWalk : IAsyncLifetime
{
    private const string Right = "^200 mesh .*= 42", AtHome = "sums-1-5", OnLaptop = "sam.sums-1-5";

    private readonly HomeComputer _desk = new(), _laptop = new();
    private readonly int _gateway = JoinableMesh.TwoPorts();

    private string Catalogue => Path.Combine(_desk.Data, "catalogue.json");

    public Task InitializeAsync() => File.WriteAllTextAsync(Catalogue, $$"""
        {"experts": [{"name": "Sums:1.5", "path": {{Quoted("arithmetic")}}, "aliases": ["adder"]}, {"name": "code", "path": {{Quoted("code")}} }],
         "ensembles": [{"name": "both", "experts": ["Sums:1.5", "code"]}]}
        """);

    public async Task DisposeAsync()
    {
        await _laptop.DisposeAsync();
        await _desk.DisposeAsync();
    }

    [Fact]
    public async Task Votes_change_how_and_where_a_model_runs_until_they_are_undone()
    {
        var home = await StartHomeAsync();
        Assert.Contains("Choose from worker-1", await _desk.RunAsync(1, "propose", "model", "adder", "--on", "sam", "--dry-run"));
        await _desk.DecideAsync("model", "adder", "--keep-alive", "30m");
        await ShowsAsync(AtHome, expert => expert?["expires_at"] is not null);
        Assert.Equal(1, Loads(home));
        await _desk.DecideAsync("model", "Sums:1.5", "--context", "128", "--cache-type", "q8_0");
        await ShowsAsync(AtHome, "ready", 128);
        await _desk.DecideAsync("voters", "code", "--ensemble", "both");

        await _desk.RunAsync("down");
        await home.EndsAsync(0);
        home = await StartHomeAsync();
        await ShowsAsync(AtHome, "ready", 128);
        Assert.Matches(Right, await _desk.ChatAsync("adder"));
        Assert.Matches("^200(?!.*= 42)", await _desk.ChatAsync("both"));
        Assert.Contains("keep-alive 30m, context 128, cache type q8_0, left out of both", await _desk.RunAsync("list"));
        Assert.Equal(1, Loads(home));

        await MoveToLaptopAsync();
        await _desk.DecideAsync("model", "adder", "--auto");
        await ShowsAsync(AtHome, "ready", 512);
        await ShowsAsync(OnLaptop, expert => expert is null);
        Assert.Empty(Directory.GetFiles(Path.Combine(_laptop.Data, "joined", "fetched"), "*.gguf"));
    }

    private async Task MoveToLaptopAsync()
    {
        var token = JsonNode.Parse(Regex.Match(await _desk.RunAsync("invite", "--name", "sam", "--own", "--json"), "{.*}").Value)!["token"];
        var machine = _laptop.Start("join", (string)token!, "--models", PathOf("unix"));
        await ShowsAsync("sam", "ready", 512);
        await _desk.DecideAsync("model", "adder", "--on", "sam");
        await ShowsAsync(OnLaptop, "ready", 128);
        await _desk.DecideAsync("model", "adder", "--context", "256");
        await ShowsAsync(OnLaptop, "ready", 256);
        Assert.Matches(Right, await _desk.ChatAsync("adder"));
        await ShowsAsync(AtHome, "unloaded", 256);

        await _laptop.RunAsync("down");
        await machine.EndsAsync(0);
        Assert.Matches(Right, await _desk.ChatAsync("adder"));
        _laptop.Start("join");
        await ShowsAsync(OnLaptop, "ready", 256);
        await ShowsAsync(AtHome, "unloaded", 256);
    }

    private static string PathOf(string model) => Path.Combine(Checkout.Root, "models", $"{model}.gguf");

    private static string Quoted(string model) => JsonValue.Create(PathOf(model)).ToJsonString();

    private static int Loads(Running home) => Regex.Count(home.Said, $"Expert {AtHome} is loaded");

    private async Task<Running> StartHomeAsync()
    {
        var home = _desk.Start("serve", Catalogue, "--verbose", "--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={_gateway}");
        await home.SaysAsync("The mesh is up");
        return home;
    }

    private Task ShowsAsync(string replica, string state, int context) =>
        ShowsAsync(replica, expert => (string?)expert?["state"] == state && (int?)expert["model"]?["context_length"] == context);

    private Task ShowsAsync(string replica, Func<JsonNode?, bool> holds)
    {
        var seen = "";
        return Eventually.HoldsAsync(
            async () => holds(JsonNode.Parse(seen = await _desk.Http.GetStringAsync("/mesh/experts"))!["experts"]!.AsArray()
            .FirstOrDefault(expert => (string?)expert!["id"] == replica)), replica, Running.Limit, () => seen);
    }
}
