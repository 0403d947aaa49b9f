using System.Net.Http.Json;
using System.Text.Json;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Governance.Operations;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests.Learning;

/// <summary>Two members in a real mesh: only "lab" gets thumbs, and the other one's answers follow them for as long as people let them.</summary>
public abstract class LearningTogether<TMesh>(TMesh mesh) : IClassFixture<TMesh> where TMesh : MeshFixture
{
    private const string Question = "Was sagt der Igel zum Hasen?";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);
    private People _people = null!;

    /// <summary>What is entered before phase 3.</summary>
    protected abstract int[] EarlierPhases { get; }

    [SkippableFact]
    public async Task A_round_teaches_the_other_member_until_its_teacher_is_expelled_or_the_round_undone()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        using var lab = new HttpClient { BaseAddress = new($"http://127.0.0.1:{MeshFixture.FreePort()}"), Timeout = Limit };
        await using var process = SecondRouter.Start(mesh, lab.BaseAddress);
        _people = await new People(mesh.Router, mesh.Data).ReadyAsync(Limit);
        await ChangeAsync(new SetPolicy((await _people.ConfigurationAsync()).Policy with { MajorReviewSeconds = 0 }));
        await Eventually.AnswersAsync(async () => (await lab.ExpertsAsync()).Count(e => e.State == "ready") == 6, "the second router has all experts", Limit);
        var key = (await lab.GetFromJsonAsync<JsonElement>("/chorus/node")).GetProperty("key").GetString()!;
        await PassAsync(await ProposeAsync("propose", "node", "add", "lab", "--key", key, "--kind", "router", "--node-url", $"{lab.BaseAddress}", "--learning-member", "lab"));
        for (var i = 0; i < 8; i++)
        {
            await RateAsync(lab, "lexicon", "up");
            await RateAsync(lab, "code", "down");
        }
        foreach (var phase in EarlierPhases)
            await ChangeAsync(new SetPhase(phase));
        Assert.Equal(1, (await RunAsync("learn", "round")).Code);

        // Governance starts the first round by itself.
        await ChangeAsync(new SetPhase(3));
        JsonElement[] waiting = [];
        await Eventually.AnswersAsync(async () => (waiting = await OpenAsync()).Length == 1, "a round has proposed its pool", Limit);
        Assert.EndsWith("Left out: local (too little feedback). Took part: lab.", waiting[0].GetProperty("reason").GetString());
        await PassAsync(waiting[0].GetProperty("hash").GetString()!);
        var together = await BeliefsAsync();
        Assert.True(together["lexicon"] > 0 && together["code"] < 0, string.Join(' ', together));

        await PassAsync(await ProposeAsync("learn", "expel", "lab", "--why", "a test"));
        Assert.All((await BeliefsAsync()).Values, nats => Assert.Equal(0, nats));
        var (code, said) = await RunAsync("learn", "round", "--wait", "--json");
        Assert.True(code == 0 && said.Contains("Nothing is proposed") && said.Contains("lab (expelled)"), said);
        await ChangeAsync(new ReadmitToPool("lab"));
        Assert.Equal(together, await BeliefsAsync());

        await PassAsync(await ProposeAsync("learn", "undo"));
        Assert.All((await BeliefsAsync()).Values, nats => Assert.Equal(0, nats));
        await ChangeAsync(new SetPhase(0));
        Assert.Null((await _people.ConfigurationAsync()).Routing.Learning);
        await _people.VerifyLedgerAsync();
    }

    private static async Task RateAsync(HttpClient router, string expert, string vote)
    {
        using var answer = await router.PostAsJsonAsync("/v1/chat/completions",
            new { model = expert, max_tokens = 1, messages = new[] { new { role = "user", content = Question } } });
        var id = (await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>()).GetProperty("id").GetString();
        using var rated = await router.PostAsJsonAsync("/mesh/feedback", new { completion_id = id, vote });
        Assert.Equal("yes", rated.Headers.GetValues("x-mesh-learned").Single());
    }

    /// <summary>What the first router believed of each expert when it answered, in nats. A lesson has that, and is taken back at once.</summary>
    private async Task<Dictionary<string, double>> BeliefsAsync()
    {
        await RateAsync(mesh.Router, "mesh", "up");
        var parts = JsonElement.Parse(await mesh.Router.GetStringAsync("/mesh/learning/feedback")).GetProperty("decision").GetProperty("parts").EnumerateArray();
        (await mesh.Router.DeleteAsync("/mesh/learning/feedback")).EnsureSuccessStatusCode().Dispose();
        return parts.ToDictionary(part => part.GetProperty("expert").GetString()!, part => part.GetProperty("belief").GetProperty("mean").GetDouble());
    }

    private async Task<JsonElement[]> OpenAsync() =>
        [.. (await mesh.Router.GetFromJsonAsync<JsonElement>("/governance/proposals?status=open")).GetProperty("proposals").EnumerateArray()];

    private Task<(int Code, string Said)> RunAsync(params string[] arguments) =>
        MeshTool.RunAsync(mesh.Data, [.. arguments, "--as", "ada", "--reason", "a test", "--url", $"{mesh.Router.BaseAddress}"]);

    /// <returns>The proposal's hash.</returns>
    private async Task<string> ProposeAsync(params string[] arguments)
    {
        var (code, said) = await RunAsync(arguments);
        Assert.True(code == 0, said);
        return said[..64];
    }

    private async Task ChangeAsync(Operation operation) => await PassAsync(await _people.ProposeAsync("ada", operation));

    /// <summary>Approved, promoted, and applied by the first router with all that it needs.</summary>
    private async Task PassAsync(string hash)
    {
        await _people.ApproveOpenAsync(hash, "ben", "cleo");
        await _people.PromotedAsync(hash, Limit);
        var version = (await _people.ConfigurationAsync()).Version;
        await Eventually.AnswersAsync(
            async () => (await mesh.Router.GetFromJsonAsync<JsonElement>("/chorus/node")).GetProperty("applied").GetInt64() >= version,
            "the router has applied the new version", Limit);
    }
}

/// <summary>A mesh of its own, because thumbs and a second router would change what other tests see.</summary>
public abstract class LearningMesh(string sidecar) : MeshFixture(
    $"--Mesh:Sidecar={sidecar}", "--Mesh:SelfPrompt:Enabled=false", "--Mesh:Governance:Service:CanaryPollInterval=00:00:00.500",
    "--Mesh:Governance:Service:Probes=12", "--Mesh:Governance:Service:RoundInterval=30.00:00:00", "--Mesh:Ensemble:MinimumDeadline=00:01:00");

[Trait("Suite", "Full")]
public sealed class LearningTogetherOnTheEmbeddedSidecar(LearningTogetherOnTheEmbeddedSidecar.Fixture mesh) : LearningTogether<LearningTogetherOnTheEmbeddedSidecar.Fixture>(mesh)
{
    protected override int[] EarlierPhases => [0, 1, 2];

    public sealed class Fixture() : LearningMesh("embedded");
}

[Trait("Suite", "Full")]
public sealed class LearningTogetherOnRealDapr(LearningTogetherOnRealDapr.Fixture mesh) : LearningTogether<LearningTogetherOnRealDapr.Fixture>(mesh)
{
    protected override int[] EarlierPhases => [];

    public sealed class Fixture() : LearningMesh("daprd")
    {
        public override string? Missing => DaprPrograms.Missing;
    }
}
