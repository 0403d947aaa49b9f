using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Contracts;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Serve;

/// <summary>Anything that polls the router, or keeps a node busy, would keep the whole mesh awake.</summary>
[Trait("Suite", "Full")]
public sealed class SleepUnderServe
{
    private const int Kill = 9;

    [Fact]
    public async Task It_falls_asleep_and_answers_although_its_models_died_meanwhile()
    {
        using var folder = new TemporaryFolder();
        var (port, model) = (MeshFixture.FreePort(), Path.Combine(Checkout.Root, "models", "arithmetic.gguf"));
        await using var serve = new ServeProcess([model, $"--Mesh:Data={folder.Path}", $"--Mesh:Port={port}", "--Mesh:SelfPrompt:Interval=00:00:00"], comesBack: false);
        await serve.SaysAsync("The mesh is up.");
        using var router = new HttpClient { BaseAddress = new($"http://127.0.0.1:{port}"), Timeout = MeshRun.Limit };
        await AsleepAsync(router);
        Assert.Matches(@"(?m)^mesh_lease_held\S* 1\b", await router.GetStringAsync("/metrics"));

        Assert.Equal(0, MeshFixture.Kill(Assert.Single(serve.Children), Kill));
        Assert.Contains("42", await router.AskAsync("What is 17 + 25?", "mesh"));
        await AsleepAsync(router);
        Assert.DoesNotContain("lost contact", serve.Said);
    }

    /// <summary>News without a head is the one way to read a node's status that does not wake it.</summary>
    private static Task AsleepAsync(HttpClient router) => Eventually.AnswersAsync(async () =>
    {
        using var news = new StringContent("""{"head":null,"halts":[],"resumes":[],"configuration":1}""");
        news.Headers.Add(MeshProtocol.Header, MeshProtocol.Text);
        using var answer = await router.PostAsync("/chorus/head", news);
        return (await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("lease").GetString() == "asleep";
    }, "the router is asleep", MeshRun.Limit);
}
