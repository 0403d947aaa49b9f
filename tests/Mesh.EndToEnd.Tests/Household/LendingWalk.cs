using System.Net.Http.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Testing;
using Mesh.Testing.Hub;

namespace Mesh.EndToEnd.Tests.Household;

/// <summary>A laptop that has a model which its home lacks, and whose owner limits its lending.</summary>
[Trait("Suite", "Full")]
public sealed class LendingWalk : IAsyncLifetime
{
    private const string Right = "^200 mesh .*= 42", Paused = "^503 mesh .*The machine 'sam' rests: its owner has paused it until";

    private readonly HomeComputer _desk = new(), _laptop = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _laptop.DisposeAsync();
        await _desk.DisposeAsync();
    }

    [Fact]
    public async Task A_paused_machine_answers_only_its_owner_also_after_a_restart_and_then_lends_again()
    {
        Assert.Contains("has not joined", await _laptop.RunAsync(1, "lend"));
        var machine = _laptop.Start("join", await InviteAsync(Running.Model), "--models", JoinedProcess.Model);
        await machine.SaysAsync("answers in the mesh");
        await _desk.AnswersAsync("sam", Right);
        await Eventually.HoldsAsync(async () => (long)(await JsonAsync(_laptop, "lend"))["gave"]!["tokens"]! > 0, limit: Running.Limit);
        Assert.Contains("not a range of hours", await _laptop.RunAsync(2, "lend", "--hours", "22-25"));
        Assert.Contains("not a valid duration", await _laptop.RunAsync(2, "lend", "--pause", "soon"));

        Assert.Matches("rests: its owner has paused it.*It lends again at", await _laptop.RunAsync("lend", "--pause", "2h"));
        await IsRestingAsync();
        Assert.Contains("sam: resting, because its owner has paused it", await _desk.RunAsync("machines"));

        await _laptop.RunAsync("down");
        await machine.EndsAsync(0);
        Assert.Matches("not running. It would rest.*gave +[1-9]", await _laptop.RunAsync("lend"));
        await (machine = _laptop.Start("join")).SaysAsync("Chat at");
        await IsRestingAsync();

        Assert.Equal("lending", (string?)(await JsonAsync(_laptop, "lend", "--resume"))["state"]);
        await _desk.AnswersAsync("sam", Right);
        Assert.Equal("ready", (string?)(await SeenAsync())!["state"]);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_machine_that_joins_during_a_pause_downloads_its_model_only_afterwards(bool fromHub)
    {
        await using var hub = await StandInHub.StartAsync();
        hub.Add("ada/sums-GGUF", "sums.gguf", await File.ReadAllBytesAsync(JoinedProcess.Model));
        _laptop.Set($"HF_HOME={_laptop.Data}/hub", $"HF_ENDPOINT={hub.Url}", "HF_TOKEN=");
        var folder = Directory.CreateDirectory(Path.Combine(_laptop.Data, "joined")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "lending.json"), """{"pausedUntil":"2999-01-01T00:00:00Z"}""");
        string[] models = fromHub ? ["--models", "hf:ada/sums-GGUF/sums.gguf"] : [];
        _laptop.Start(["join", await InviteAsync(JoinedProcess.Model), .. models]);
        await IsShownRestingAsync();
        Assert.Empty(hub.Requests);
        Assert.Empty(Directory.GetFiles(folder, "*.gguf*", SearchOption.AllDirectories));

        await _laptop.RunAsync("lend", "--resume");
        await Eventually.HoldsAsync(async () => (string?)(await SeenAsync())?["models"]!.AsArray().FirstOrDefault()?["state"] == "ready", limit: Running.Limit);
    }

    private static async Task<JsonNode> JsonAsync(HomeComputer computer, params string[] words) =>
        JsonNode.Parse(Regex.Match(await computer.RunAsync([.. words, "--json"]), "{.*}").Value)!;

    /// <summary>Starts the home with this model.</summary>
    private async Task<string> InviteAsync(string model)
    {
        await _desk.Start("serve", model, "--lan", "--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={JoinableMesh.TwoPorts()}")
            .SaysAsync("can join with");
        return (string)(await JsonAsync(_desk, "invite", "--name", "sam", "--own"))["token"]!;
    }

    private async Task<JsonNode?> SeenAsync() =>
        (await _desk.Http.GetFromJsonAsync<JsonNode>("/mesh/machines?search=sam"))!["machines"]!.AsArray().FirstOrDefault();

    private Task IsShownRestingAsync() => Eventually.HoldsAsync(async () => (string?)(await SeenAsync())?["state"] == "resting", limit: Running.Limit);

    private async Task IsRestingAsync()
    {
        await IsShownRestingAsync();
        await _desk.AnswersAsync("sam", Paused);
        Assert.Matches(Right, await _laptop.ChatAsync("sam"));
        Assert.Contains("42", await _laptop.RunAsync("run", "sam", "What is 17 + 25?"));
        await _laptop.ListsAsync("^200 mesh .*\"(sam|arithmetic)\"");
        Assert.Matches(Paused, await _desk.ChatAsync("sam"));
    }
}
