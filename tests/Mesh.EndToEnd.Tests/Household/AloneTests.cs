using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Governance.Http.Joining;
using Mesh.Platform.Paths;
using Mesh.Testing;
using Mesh.Testing.Hub;

namespace Mesh.EndToEnd.Tests.Household;

/// <summary>A home and a laptop that has fetched its model, on loopback.</summary>
public sealed class HomeAndLaptop : IAsyncLifetime
{
    private readonly int _gateway = JoinableMesh.TwoPorts();
    private Running? _home;

    internal HomeComputer Desk { get; } = new();

    internal HomeComputer Laptop { get; } = new();

    internal Running Home => _home!;

    internal Running Machine { get; private set; } = null!;

    private string Catalogue => Path.Combine(Desk.Data, "catalogue.json");

    public async Task InitializeAsync()
    {
        string[] aliases = ["adder"];
        await File.WriteAllTextAsync(
            Catalogue, JsonSerializer.Serialize(new { experts = new[] { new { name = "Sums:1.5", path = JoinedProcess.Model, aliases } } }));
        await StartHomeAsync();
        Machine = Laptop.Start("join", $"127.0.0.1:{_gateway}", "--name", "sam");
        await Desk.RunAsync("pair", await Machine.SaysAsync(Running.Digits), "--own");
        await Machine.SaysAsync("answers in the mesh");
    }

    public async Task StartHomeAsync()
    {
        _home ??= Desk.Start("serve", Catalogue, "--lan", "--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={_gateway}");
        await _home.SaysAsync("can join with");
    }

    public async Task KillHomeAsync()
    {
        await (_home?.DisposeAsync() ?? default);
        _home = null;
    }

    public async Task RestartLaptopAsync()
    {
        await Laptop.RunAsync("down");
        await Machine.EndsAsync(0);
        await (Machine = Laptop.Start("join")).SaysAsync("Chat at");
    }

    public async Task DisposeAsync()
    {
        await Laptop.DisposeAsync();
        await Desk.DisposeAsync();
    }
}

/// <summary>Each test leaves the laptop in a running mesh that lets it answer alone.</summary>
public sealed class AloneTests(HomeAndLaptop house) : IClassFixture<HomeAndLaptop>
{
    private const string Alone = "^200 alone .*= 42", InMesh = "^200 mesh .*= 42";

    private HomeComputer Laptop => house.Laptop;

    [Fact, Trait("Suite", "CI")]
    public async Task A_laptop_answers_under_the_same_names_without_its_home_and_returns_by_itself()
    {
        await house.KillHomeAsync();
        Assert.Matches(Alone, await Laptop.ChatAsync("Sums:1.5"));

        var first = await Laptop.AskAsync("/v1/responses", new { model = "adder", input = "What is 17 + 25?", temperature = 0 });
        var id = JsonElement.Parse(first.Split(' ', 3)[2]).GetProperty("id");

        await house.RestartLaptopAsync();
        foreach (var name in (string[])["Sums:1.5", "adder", "mesh", "sam"])
            Assert.Matches(Alone, await Laptop.ChatAsync(name));
        foreach (var path in (string[])["/v1/chat/completions", "/v1/messages", "/api/chat"])
        {
            Assert.StartsWith("200 alone", await Laptop.ChatAsync("adder", path));
            Assert.Matches("^503 alone .*It has: Sums:1.5", await Laptop.ChatAsync("larger", path));
        }
        Assert.StartsWith("200 alone", await Laptop.AskAsync("/v1/responses", new { model = "adder", input = "What is 1 + 2?", previous_response_id = id }));
        Assert.StartsWith("200 alone", await Laptop.AskAsync("/v1/embeddings", new { model = "mesh", input = "two" }));
        Assert.StartsWith("200 alone", await Laptop.AskAsync("/completion", new { prompt = "2+3=", n_predict = 2 }));
        Assert.StartsWith("200 alone", await Laptop.AskAsync("/console/start.js"));
        Assert.StartsWith("503", await Laptop.AskAsync("/mesh/memories"));
        Assert.StartsWith("403", await Laptop.AskAsync("/mesh/experts", new { id = "more", model_path = Running.Model }));
        var router = (await File.ReadAllTextAsync(DoorAddress.RouterFileIn(Path.Combine(Laptop.Data, "joined")))).Split(' ')[0];
        Assert.StartsWith("401", await Laptop.ChatAsync("adder", $"{router}door/v1/chat/completions"));
        Assert.Matches("answers alone.*Sums", await Laptop.RunAsync("ps"));

        await house.StartHomeAsync();
        await Laptop.AnswersAsync("sam", InMesh);
        await Laptop.PrintsAsync("Sums:1.5 +sam .* given alone", "requests", "--model", "Sums:1.5");
        await Laptop.PrintsAsync("'sam' could not reach the home", "why");
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task Why_names_a_frozen_home_and_a_frozen_laptop()
    {
        Skip.If(OperatingSystem.IsWindows(), "Signals.");
        await Laptop.AnswersAsync("sam", InMesh);
        var id = "";
        await house.Home.WhileFrozenAsync(async () =>
        {
            var answer = await Laptop.ChatAsync("adder");
            Assert.Matches(Alone, answer);
            id = (string)JsonNode.Parse(answer.Split(' ', 3)[2])!["id"]!;
        });
        await Laptop.AnswersAsync("sam", InMesh);
        await Laptop.PrintsAsync("waiting .* for the home.*The home stopped answering, and 'sam' took over", "why", id);
        Assert.Contains("taken over from the home, given alone", await house.Desk.RunAsync("why", id));

        await Laptop.RunAsync("pull", Running.Model);
        await house.Desk.AnswersAsync("code", "^200");
        await house.Machine.WhileFrozenAsync(async () => Assert.Matches("^503 .*no_experts", await house.Desk.ChatAsync("code")));
        var summary = await house.Desk.RunAsync("why");
        Assert.Matches("code'[^!]* failed with 'no_experts', because 'sam' was away", summary);
        Assert.DoesNotContain("No avoidable", summary);
        Assert.DoesNotContain("code'", await Laptop.RunAsync("why"));
        await Laptop.RunAsync("rm", "code");
        await Laptop.AnswersAsync("sam", InMesh);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_stored_halt_holds_alone_and_after_a_restart()
    {
        await house.Desk.RunAsync("halt", "--reason", "for a test", "--as", "ben", "--yes");
        await house.Machine.SaysAsync("The mesh is halted");
        await house.KillHomeAsync();
        Assert.Matches("^503 .*mesh_halted", await Laptop.ChatAsync("adder"));
        await house.RestartLaptopAsync();
        Assert.Matches("^503 .*mesh_halted", await Laptop.ChatAsync("adder"));
        Assert.Matches("^503 .*mesh_halted", await Laptop.AskAsync("/v1/embeddings", new { model = "adder", input = "two" }));

        await house.StartHomeAsync();
        await house.Desk.RunAsync("resume", "--reason", "done", "--as", "ada", "--as", "cleo", "--yes");
        await Laptop.AnswersAsync("sam", InMesh);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_vote_forbids_answering_alone_and_allows_it_again()
    {
        await VoteAsync(isAllowed: false);
        await house.KillHomeAsync();
        Assert.Matches("^503 mesh .*mesh propose alone on", await Laptop.ChatAsync("adder"));
        Assert.StartsWith("200", await Laptop.AskAsync("/console/start.js"));

        await house.StartHomeAsync();
        await Laptop.AnswersAsync("sam", InMesh);
        await VoteAsync(isAllowed: true);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_download_on_the_laptop_is_offered_under_its_name_until_it_is_removed()
    {
        const string Name = "hf:ada/code-GGUF/code.gguf";
        await using var hub = await StandInHub.StartAsync();
        hub.Add("ada/code-GGUF", "code.gguf", await File.ReadAllBytesAsync(Running.Model));
        Laptop.Set($"HF_HOME={Laptop.Data}/hub", $"HF_ENDPOINT={hub.Url}", "HF_TOKEN=");
        await house.RestartLaptopAsync();
        await Laptop.RunAsync(1, "pull", "hf:ada/code-GGUF/missing.gguf");
        await Laptop.RunAsync("run", Name, "Hello");
        await house.Desk.AnswersAsync(Name, "^200");
        Assert.Contains("This machine has", await Laptop.RunAsync("pull", Name));

        Assert.Contains("Freed", await Laptop.RunAsync("rm", Name));
        await Laptop.ListsAsync("^200 mesh (?!.*ada/code)");
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_machine_that_has_heard_of_its_revocation_opens_no_door_without_the_home()
    {
        await using var other = new HomeComputer();
        var machine = other.Start("join", await InviteAsync("kim"));
        await machine.SaysAsync("answers in the mesh");
        await house.Desk.RunAsync("revoke", "kim");
        await machine.EndsAsync(1);
        Assert.Matches("revoked.*`mesh join`.*`mesh leave`", await other.RunAsync(1, "run", "sam", "Hello"));
        await house.KillHomeAsync();
        await (machine = other.Start("join")).SaysAsync("Trying again");
        await other.RunAsync("down");
        Assert.DoesNotContain("Chat at", await machine.EndsAsync(0));

        await house.StartHomeAsync();
        await Laptop.AnswersAsync("sam", InMesh);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Another_model_chats_for_mesh_but_gives_no_vectors_in_its_name()
    {
        await using var other = new HomeComputer();
        await other.Start("join", await InviteAsync("lee"), "--models", Running.Model).SaysAsync("answers in the mesh");
        await house.KillHomeAsync();
        Assert.StartsWith("200 alone", await other.ChatAsync("mesh"));
        Assert.StartsWith("200 alone", await other.AskAsync("/v1/embeddings", new { model = "lee", input = "two" }));
        Assert.Matches("^503 alone .*It has", await other.AskAsync("/v1/embeddings", new { model = "mesh", input = "two" }));

        await house.StartHomeAsync();
        await Laptop.AnswersAsync("sam", InMesh);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_door_whose_router_does_not_start_still_leads_to_the_home()
    {
        await using var other = new HomeComputer();
        other.Set("Mesh__Router__MaxBodyBytes=many");
        await other.Start("join", await InviteAsync("max")).SaysAsync("its router did not start");
        await other.AnswersAsync("adder", InMesh);
    }

    private async Task<string> InviteAsync(string name) => (await house.Desk.RunAsync("invite", "--name", name, "--own")).Split(' ')
        .First(word => word.StartsWith(JoinToken.Prefix, StringComparison.Ordinal));

    private async Task VoteAsync(bool isAllowed)
    {
        await house.Desk.DecideAsync("alone", isAllowed ? "on" : "off");
        var stored = Path.Combine(Laptop.Data, "joined", "nodes", "membership.json");
        await Eventually.HoldsAsync(() => (bool)JsonNode.Parse(File.ReadAllText(stored))!["door"]!["allowsAlone"]! == isAllowed, limit: Running.Limit);
    }
}
