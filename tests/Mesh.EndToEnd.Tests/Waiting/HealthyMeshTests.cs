using System.Text.Json;
using Mesh.Contracts.Records;
using static Mesh.EndToEnd.Tests.Waiting.PlantedMesh;

namespace Mesh.EndToEnd.Tests.Waiting;

[Trait("Suite", "Full")]
public sealed class HealthyMeshTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    /// <summary>The seed chooses the models, an idle machine, and one or two people who go on, ask again or begin anew.</summary>
    [SkippableTheory, MemberData(nameof(Seeds))]
    public async Task A_healthy_mesh_has_no_cause_and_its_agent_asks_and_proposes_nothing(int seed)
    {
        await using var mesh = new PlantedMesh();
        var random = new Random(seed);
        string[] names = [.. random.GetItems(["smol", "gemma3", "llama3.1", "qwen3", "mamba"], random.Next(1, 4)).Distinct()];
        await mesh.StartAsync(
            [.. names.Select(name => new { name, path = name == "smol" ? Smol : Need($"families/models/{name}.gguf") })], Gateway());
        if (random.Next(4) == 0)
            await mesh.JoinAsync();
        await Task.WhenAll(Enumerable.Range(0, random.Next(1, 3)).Select(_ => TalkAsync(mesh, names, new(random.Next()))));
        await mesh.ExpectAsync(null);
        // Other programs may well keep the test machine busy.
        var report = JsonSerializer.Deserialize(await mesh.Home.Http.GetStringAsync("/mesh/why"), RecordJson.Default.WaitReport)!;
        Assert.DoesNotContain(report.Troubles, trouble => trouble.Kind != TroubleKind.BusyProcessor);
        await mesh.Home.RunAsync("selfprompt", "run");
        Assert.Contains("\"proposals\":[]", await mesh.Home.AskAsync("/governance/proposals"));
        var all = await mesh.Home.Http.GetStringAsync("/mesh/requests?background=true");
        Assert.DoesNotContain(JsonSerializer.Deserialize(all, RecordJson.Default.RequestList)!.Requests, record => record.Background);
    }

    private static async Task TalkAsync(PlantedMesh mesh, string[] names, Random random)
    {
        var system = Text(random.Next(), random.Next(10, 150));
        for (var chats = 0; chats < 3; chats++)
        {
            var (model, messages) = (random.GetItems([.. names, "mesh"], 1)[0], new List<object> { new { role = "system", content = system } });
            for (var turns = random.Next(2, 5); turns > 0; turns--)
            {
                messages.Add(new { role = "user", content = Text(random.Next(), random.Next(3, 40)) });
                var request = new { model, messages, max_tokens = random.Next(4, 20), seed = 1 };
                if (random.Next(4) == 0)
                    await mesh.PostAsync(request with { seed = 2 });
                messages.Add((await mesh.PostAsync(request)).GetProperty("choices")[0].GetProperty("message"));
            }
        }
    }
}
