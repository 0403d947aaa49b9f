using System.Text.Json;
using Mesh.EndToEnd.Tests.Serve;
using Mesh.Governance.Operations;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.SelfPrompt;

[Trait("Suite", "Full")]
public sealed class IdleAgentTests
{
    [Fact]
    public async Task One_healthy_model_gets_no_run_and_no_request_and_sleeps_while_a_vote_is_open()
    {
        using var folder = new TemporaryFolder();
        var (port, model) = (MeshFixture.FreePort(), Path.Combine(Checkout.Root, "models", "arithmetic.gguf"));
        await using var serve = new ServeProcess(
            [model, $"--Mesh:Data={folder.Path}", $"--Mesh:Port={port}", "--Mesh:SelfPrompt:Interval=00:01:00"], comesBack: false);
        await serve.SaysAsync("The mesh is up.");
        using var router = new HttpClient { BaseAddress = new($"http://127.0.0.1:{port}"), Timeout = MeshRun.Limit };
        var (runs, people) = (new SelfRuns(router), await new People(router, folder.Path).ReadyAsync(MeshRun.Limit));
        await runs.ReadyAsync();
        for (var i = 0; i < 8; i++)
            await router.AskAsync($"What is {i} + 25?", "mesh");
        var open = await people.ProposeAsync("ada", new SuggestText("Buy a GPU."));
        await Eventually.HoldsAsync(IsAsleepAsync);

        // A look that finds nothing leaves no trace to wait for, so a whole interval must pass.
        var end = DateTimeOffset.UtcNow.AddSeconds(70);
        await Eventually.HoldsAsync(async () =>
        {
            Assert.True(await IsAsleepAsync());
            return DateTimeOffset.UtcNow > end;
        });
        await people.ApproveOpenAsync(open, "ben", "cleo");
        await Eventually.HoldsAsync(async () => await people.StatusAsync(open) == "approved");
        Assert.Null(await runs.NewestAsync());

        Assert.Equal("nothing_found", (await runs.EndAsync(await runs.BeginAsync())).GetProperty("outcome").GetString());
        Assert.Equal(8, (await GetAsync("/mesh/requests?background=true")).GetProperty("total").GetInt32());

        async Task<JsonElement> GetAsync(string path) => JsonElement.Parse(await router.GetStringAsync(path));

        async Task<bool> IsAsleepAsync() => (await GetAsync("/mesh/machines?wake=false")).GetProperty("asleep").GetBoolean();
    }
}
