using System.Net.Http.Json;
using System.Text.Json;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Governance.Operations;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests;

/// <summary>A mesh of its own, because a second router would change what other tests see.</summary>
[Trait("Suite", "Full")]
public sealed class TwoRoutersTests(TwoRoutersTests.Fixture mesh) : IClassFixture<TwoRoutersTests.Fixture>
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);

    [Fact]
    public async Task Both_use_a_joined_replica_and_each_sees_the_sessions_of_the_other()
    {
        using var folder = new TemporaryFolder();
        using var lab = new HttpClient { BaseAddress = new($"http://127.0.0.1:{MeshFixture.FreePort()}"), Timeout = Limit };
        await using var router = SecondRouter.Start(mesh, lab.BaseAddress);
        await AdmitAsync(lab);
        await using var machine = new JoinedProcess(folder.Path, await mesh.InviteAsync("sam", "--own"));
        await mesh.AnswersAsync("sam", machine);
        await Eventually.AnswersAsync(async () => (await SamAsync(lab)).GetProperty("state").GetString() == "ready", "the second router has the machine", Limit);
        Assert.Equal("17 + 25 = 42", await lab.AskAsync("What is 17 + 25?", "sam"));

        foreach (var (asked, other) in new[] { (mesh.Router, lab), (lab, mesh.Router) })
        {
            using var answer = await LongAnswer.BeginSumAsync(asked, "sam");
            await HasSessionsAsync(other, 1);
            await answer.FinishAsync();
            await HasSessionsAsync(other, 0);
        }
        Assert.Equal("arithmetic", (await SamAsync(lab)).GetProperty("models")[0].GetProperty("replica_of").GetString());
    }

    private static async Task<JsonElement> SamAsync(HttpClient router) =>
        (await router.GetFromJsonAsync<JsonElement>("/mesh/machines?search=sam")).GetProperty("machines").EnumerateArray().DefaultIfEmpty(JsonElement.Parse("""{"state":""}""")).Single();

    private static Task HasSessionsAsync(HttpClient router, int count) =>
        Eventually.AnswersAsync(async () => (await SamAsync(router)).GetProperty("sessions").GetInt32() == count, $"the other router sees {count} sessions", Limit);

    private async Task AdmitAsync(HttpClient lab)
    {
        var people = await new People(mesh.Router, mesh.Data).ReadyAsync(Limit);
        await PassAsync(await people.ProposeAsync("ada", new SetPolicy((await people.ConfigurationAsync()).Policy with { MajorReviewSeconds = 0 })));
        await Eventually.AnswersAsync(() => lab.HasReadyAsync(6), "the second router has all experts", Limit);
        var key = (await lab.GetFromJsonAsync<JsonElement>("/chorus/node")).GetProperty("key").GetString()!;
        var (code, said) = await MeshTool.RunAsync(mesh.Data, "propose", "node", "add", "lab", "--key", key, "--kind", "router", "--node-url", $"{lab.BaseAddress}",
            "--reason", "a test", "--as", "ada", "--wait", "false", "--url", $"{mesh.Router.BaseAddress}");
        Assert.True(code == 0, said);
        await PassAsync(said[..64]);

        async Task PassAsync(string hash)
        {
            await people.ApproveOpenAsync(hash, "ben", "cleo");
            await people.PromotedAsync(hash, Limit);
        }
    }

    public sealed class Fixture() : JoinableMesh("embedded", TwoPorts());
}
