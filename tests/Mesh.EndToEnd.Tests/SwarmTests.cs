using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests;

/// <summary>The swarm in a running mesh whose processes are killed while it learns. The two experts are the same model, so only thumbs tell them apart.</summary>
[Trait("Suite", "Full")]
public sealed class SwarmTests
{
    // Up to 18 lessons make at most 32 agents. So all are asked and none dies, and each division shows in its parent's count of lessons.
    private const int Founders = 2, DivideAt = 4, Places = 32, Copies = 3;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    private int _thumbs;

    [SkippableTheory, InlineData("embedded", "dapr"), InlineData("daprd", "worker-1-dapr-cli")]
    public async Task Thumbs_change_who_leads_and_kills_lose_no_memory_and_give_each_division_one_child(string sidecar, string sidecarResource)
    {
        Skip.If(sidecar == "daprd" && DaprPrograms.Missing is not null, DaprPrograms.Missing);
        using var models = new TemporaryFolder();
        foreach (var name in (string[])["alpha", "beta"])
            File.Copy(Path.Combine(Checkout.Root, "models", "arithmetic.gguf"), Path.Combine(models.Path, $"{name}.gguf"));
        var mesh = new SwarmMesh(sidecar, models.Path);
        try
        {
            await mesh.InitializeAsync();
            await LearnAsync(mesh, [["worker-1"], ["router", "worker-2"], [sidecarResource]]);
        }
        finally
        {
            await mesh.DisposeAsync();
        }
    }

    private async Task LearnAsync(MeshFixture mesh, string[][] kills)
    {
        var router = mesh.Router;
        Assert.Equal(0, Number(await SettledAsync(router), "living"));
        var (liked, disliked) = await LeadAsync(router) == "alpha" ? ("beta", "alpha") : ("alpha", "beta");
        await RateAsync(router, await AskAsync(router, liked), "up");
        Assert.Equal(Founders, Number(await SettledAsync(router), "living"));

        foreach (var victims in kills)
        {
            // The thumbs come together, so their lessons and the divisions that they cause are under way at the kill.
            (string Id, string Vote)[] answers =
            [
                (await AskAsync(router, liked), "up"), (await AskAsync(router, disliked), "down"),
                (await AskAsync(router, "mesh"), "up"), (await AskAsync(router, disliked), "down"),
            ];
            await Task.WhenAll(answers.Select(answer => RateAsync(router, answer.Id, answer.Vote)));
            await Task.WhenAll(victims.Select(victim => mesh.ReplaceAsync(victim, Limit)));
            foreach (var victim in victims)
                await mesh.UpAsync(victim, Limit);
            await SettledAsync(router);
        }

        // A birth that was cut off is finished by the next lesson.
        JsonElement swarm;
        do
        {
            await RateAsync(router, await AskAsync(router, liked), "up");
            swarm = await SettledAsync(router);
        }
        while (Number(swarm, "unborn") > 0 && _thumbs < 18);

        Assert.Equal(_thumbs * Copies, swarm.GetProperty("shards").EnumerateArray().Sum(shard => shard.GetInt32()));
        var (agents, divisions) = (swarm.GetProperty("agents").EnumerateArray().ToList(), Number(swarm, "divisions"));
        Assert.InRange(divisions, Founders, Places - Founders);
        Assert.Equal(agents.Sum(agent => Number(agent, "lessons") / DivideAt), divisions);
        Assert.Equal(Enumerable.Range(1, Founders + divisions), agents.Select(agent => Number(agent, "number")));
        await Eventually.AnswersAsync(async () => await LeadAsync(router) == liked, $"{liked} leads", Limit);

        await Eventually.AnswersAsync(async () => (await router.DeleteAsync("/mesh/learning/feedback")).IsSuccessStatusCode, "the feedback is forgotten", Limit);
        Assert.All((await SettledAsync(router)).GetProperty("shards").EnumerateArray(), shard => Assert.Equal(0, shard.GetInt32()));
    }

    /// <summary>The swarm's status, once it has every thumb that was acknowledged and both experts are ready.</summary>
    private async Task<JsonElement> SettledAsync(HttpClient router)
    {
        JsonElement swarm = default;
        await Eventually.AnswersAsync(
            async () =>
            {
                var learning = await router.GetFromJsonAsync<JsonElement>("/mesh/learning");
                var kept = (await router.GetStringAsync("/mesh/learning/feedback")).Count(c => c == '\n');
                if (Number(learning, "lessons") != kept || Number(learning, "waiting") > 0 || (await router.ExpertsAsync()).Count(expert => expert.State == "ready") < 2)
                    return false;
                swarm = await router.GetFromJsonAsync<JsonElement>("/mesh/learning/swarm");
                return true;
            },
            $"the swarm has learned from {_thumbs} thumbs",
            Limit);
        return swarm;
    }

    private static async Task<string> AskAsync(HttpClient router, string model) =>
        (await PostAsync(router, "/v1/chat/completions", RouterClient.Chat("What is 17 + 25?", model, maxTokens: 2))).GetProperty("id").GetString()!;

    private static async Task<string> LeadAsync(HttpClient router) =>
        (await PostAsync(router, "/mesh/select", new { messages = new[] { new { role = "user", content = "What is 17 + 25?" } } })).GetProperty("experts").EnumerateArray()
            .Select(expert => (Name: expert.GetProperty("expert").GetString()!, Weight: expert.GetProperty("weight").GetDouble()))
            .OrderByDescending(expert => expert.Weight).ThenBy(expert => expert.Name).First().Name;

    /// <summary>Asks until it is answered: experts may still be moving after a kill.</summary>
    private static async Task<JsonElement> PostAsync(HttpClient router, string path, object request)
    {
        JsonElement answer = default;
        await Eventually.AnswersAsync(
            async () =>
            {
                using var response = await router.PostAsJsonAsync(path, request);
                answer = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
                return true;
            },
            $"{path} answers",
            Limit);
        return answer;
    }

    private async Task RateAsync(HttpClient router, string id, string vote)
    {
        await Eventually.AnswersAsync(
            async () =>
            {
                using var response = await router.PostAsJsonAsync("/mesh/feedback", new { completion_id = id, vote });
                return response.EnsureSuccessStatusCode().Headers.GetValues("x-mesh-learned").Single() == "yes";
            },
            "the thumb is acknowledged",
            Limit);
        Interlocked.Increment(ref _thumbs);
    }

    private static int Number(JsonElement json, string name) => json.GetProperty(name).GetInt32();

    private sealed class SwarmMesh(string sidecar, string models) : MeshFixture(
        $"--Mesh:Sidecar={sidecar}", $"--Mesh:Models={models}", "--Mesh:Governance:Enabled=false",
        "--Mesh:Learning:Method=SwarmMemories", "--Mesh:Learning:AdviceTimeout=00:01:00", "--Mesh:Learning:RefreshInterval=00:00:00.500",
        $"--Mesh:Swarm:Founders={Founders}", $"--Mesh:Swarm:DivideAt={DivideAt}", $"--Mesh:Swarm:MaxLearners={Places}",
        $"--Mesh:Swarm:Asked={Places}", $"--Mesh:Swarm:Copies={Copies}")
    {
        protected override int ReadyExperts => 2;
    }
}
