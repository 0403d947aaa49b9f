using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Mesh.Governance.Operations;
using Mesh.Testing;
using static Mesh.EndToEnd.Tests.OldData.ReleasedAnswers;

namespace Mesh.EndToEnd.Tests.OldData;

/// <summary>
/// A whole data folder that a mesh of format 3 (commit 9830ebfe) left on the embedded sidecar: a gate from questions was voted in, nine answers were rated, and the machine
/// sam joined and passed three audits. The archive also holds sam's own folder and what that release answered.
/// </summary>
/// <remarks>
/// It was written with a clock 60 days behind. So the invitation, the certificates of nodes and machine, the seed of the audits and the decisions of unrated answers have
/// expired, by design. Ratings do not expire: their age counts from the newest one. The certificate authority holds until October 2036.
/// </remarks>
[Trait("Suite", "Full")]
public sealed class ThirdFormatTests(ThirdFormatMesh mesh) : IClassFixture<ThirdFormatMesh>
{
    private const string Question = "What is 17 + 25?";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private HttpClient Router => mesh.Router;

    [Fact]
    public async Task A_data_folder_of_format_3_is_opened_whole_and_goes_on()
    {
        var people = await new People(Router, mesh.Data).ReadyAsync(Limit);
        await LedgerIsTheSameAsync();
        await RatingsAreTheSameAsync();
        await GateIsInForceAsync();
        await IsAsReleasedAsync("mesh/audits");
        await IsAsReleasedAsync("governance/audits");
        await MachineComesBackAsync();

        var change = await people.ProposeAsync("ada", new SetRateLimit(2000));
        await people.ApproveAsync(change, "ben", "cleo");
        await people.PromotedAsync(change, Limit);
        var configuration = await people.ConfigurationAsync();
        Assert.Equal(((long)Released("governance/configuration")["version"]! + 1, 2000), (configuration.Version, configuration.Security?.RateLimit));
        await people.VerifyLedgerAsync($"proposal/{Released("governance/proposals")["hash"]}", $"proposal/{change}");
    }

    private async Task LedgerIsTheSameAsync()
    {
        var entries = Lines(mesh.Answer("ledger/entries"));
        Assert.Equal(Lines(mesh.Answer("ledger/checkpoint"))[1], $"{entries.Length}");
        foreach (var (index, entry) in entries.Index())
            Assert.Equal(entry, await Router.GetStringAsync($"/ledger/entry/{index}"));
        await IsAsReleasedAsync("governance/configuration");
    }

    private async Task RatingsAreTheSameAsync()
    {
        await Eventually.AnswersAsync(async () => (int)(await GetAsync("mesh/learning"))["lessons"]! == 9, "the ratings are read", Limit);
        foreach (var path in (string[])["mesh/learning/feedback", "mesh/feedback"])
            Holds(ArrayOf(mesh.Answer(path)), ArrayOf(await Router.GetStringAsync($"/{path}")), path);
        // The bonuses that the regression gives.
        Holds(Released("mesh/learning")["experts"], (await GetAsync("mesh/learning"))["experts"], "mesh/learning");
    }

    private async Task GateIsInForceAsync()
    {
        var proposal = Released("governance/proposals").AsObject();
        proposal.Remove("revision");   // a cursor for polling, which grows with a restart
        Holds(proposal, await GetAsync($"governance/proposals/{proposal["hash"]}"), "the gate's proposal");
        await Eventually.AnswersAsync(async () => (string?)(await GetAsync("mesh/status"))["gate_reader"] == "generalist", "the router has the gate", Limit);
        using var selected = await Router.PostAsJsonAsync("/mesh/select", new { messages = new[] { new { role = "user", content = Question } } });
        Assert.Equal(ExpertsOf(Released("mesh/select")), ExpertsOf(JsonNode.Parse(await selected.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!));
        Assert.Equal("17 + 25 = 42", await Router.AskAsync(Question));

        static string[] ExpertsOf(JsonNode selection) => [.. selection["experts"]!.AsArray().Select(vote => (string)vote!["expert"]!)];
    }

    private async Task MachineComesBackAsync()
    {
        var machines = await GetAsync("governance/machines");
        Assert.Equal((string?)Released("governance/machines")["authority"], (string?)machines["authority"]);
        Assert.Equal("sam", (string?)Assert.Single(machines["machines"]!.AsArray())!["name"]);
        Assert.Empty(machines["invitations"]!.AsArray());

        await using var machine = new JoinedProcess(mesh.Machine, token: null);
        await Eventually.AnswersAsync(async () =>
        {
            Assert.True(machine.ExitCode is null, machine.Said);
            return (await Router.ExpertsAsync()).Any(e => e is { Id: "sam", State: "ready" });
        }, "sam is ready", Limit);
        Assert.Equal("17 + 25 = 42", await Router.AskAsync(Question, "sam"));
        // It came back with its key, so nothing had to be changed for it.
        await IsAsReleasedAsync("governance/configuration");
    }

    private async Task IsAsReleasedAsync(string path) => Holds(Released(path), await GetAsync(path), path);

    private async Task<JsonNode> GetAsync(string path) => JsonNode.Parse(await Router.GetStringAsync($"/{path}"))!;

    private JsonNode Released(string path) => JsonNode.Parse(mesh.Answer(path))!;

    private static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}

/// <summary>Today's mesh on a copy of the folder in the archive.</summary>
public sealed class ThirdFormatMesh : MeshFixture
{
    private readonly TemporaryFolder _unpacked = new();
    private readonly int _gateway;

    public ThirdFormatMesh() : this(JoinableMesh.TwoPorts())
    {
    }

    private ThirdFormatMesh(int gateway) : base("--Mesh:Sidecar=embedded", "--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={gateway}") => _gateway = gateway;

    /// <summary>The folder of the machine that joined.</summary>
    public string Machine => Path.Combine(_unpacked.Path, "sam");

    /// <summary>What the release answered at a path.</summary>
    public string Answer(string path) => File.ReadAllText(Path.Combine(_unpacked.Path, "answers", path.Replace('/', '-')));

    public override async Task InitializeAsync()
    {
        await OldArchive.UnpackAsync("format-3", _unpacked.Path);
        Directory.Delete(Data);
        Directory.Move(Path.Combine(_unpacked.Path, "mesh"), Data);

        // The only edit: the ports that the machine remembers may be taken here.
        var path = Path.Combine(Machine, "joined.json");
        var joined = JsonNode.Parse(await File.ReadAllTextAsync(path))!;
        joined["gateways"] = new JsonArray($"127.0.0.1:{_gateway}", $"127.0.0.1:{_gateway + 1}");
        await File.WriteAllTextAsync(path, joined.ToJsonString());
        await base.InitializeAsync();
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        _unpacked.Dispose();
    }
}
