using System.Net.Http.Json;
using System.Text.Json;
using Aspire.Hosting.Testing;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests.Memories;

/// <summary>It has a mesh of its own, because the shared ones have no API keys.</summary>
[Trait("Suite", "Full")]
public sealed class MemoryWalk : IDisposable
{
    private const string Question = "Which port does billing use?", Private = "Who has the cellar key?";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private readonly TemporaryFolder _folder = new();

    private string Data => Path.Combine(_folder.Path, "mesh");

    private string Keys => Path.Combine(_folder.Path, "api-keys");

    public void Dispose() => _folder.Dispose();

    [SkippableFact]
    public async Task A_memory_reaches_another_key_after_a_vote_and_a_restart_until_it_is_deleted()
    {
        Skip.If(DaprPrograms.Missing is not null, DaprPrograms.Missing);
        var (ann, bob, id, kept) = (await KeyAsync("ann", "user"), await KeyAsync("bob", "admin"), "", "");
        await RunMeshAsync(bob, async (router, people) =>
        {
            (id, kept) = (await LineAsync(ann, "remember", Question, "Billing uses port 8186."), await LineAsync(ann, "remember", Private, "Sam has it."));
            Assert.Equal((id, null), (await UsedAsync(router, ann, Question), await UsedAsync(router, bob, Question)));

            var command = await LineAsync(ann, "remember", "share", id);
            var proposal = await LineAsync(bob, command.Replace("MEMBER", "ada").Split(' ')[1..]);
            Assert.Contains("Billing uses port 8186.", await RunAsync("approve", proposal, "--as", "ben", "--api-key", bob));
            Assert.Null(await UsedAsync(router, bob, Question));
            await people.ApproveAsync(proposal, "cleo");
            await people.PromotedAsync(proposal, Limit);
            var version = (await people.ConfigurationAsync()).Version;
            await Eventually.AnswersAsync(async () => await people.RunningAsync() >= version, "the router has the vote", Limit);
            Assert.Equal(id, await UsedAsync(router, bob, Question));
        });
        await RunMeshAsync(bob, async (router, people) =>
        {
            Assert.Equal((id, kept, null), (await UsedAsync(router, bob, Question), await UsedAsync(router, ann, Private), await UsedAsync(router, bob, Private)));
            await LineAsync(ann, "remember", "delete", id);
            Assert.Null(await UsedAsync(router, bob, Question));

            var proposal = await LineAsync(bob, "remember", "unshare", "--gone", "--as", "ada");
            await people.ApproveAsync(proposal, "ben", "cleo");
            await people.PromotedAsync(proposal, Limit);
            Assert.Null((await people.ConfigurationAsync()).SharedMemories);

            var export = Path.Combine(_folder.Path, "export");
            await LineAsync(bob, "ledger", "verify");
            await LineAsync(bob, "ledger", "export", export);
            var ledger = string.Concat(Directory.GetFiles(export, "*", SearchOption.AllDirectories).Select(File.ReadAllText));
            Assert.Contains("share_memories", ledger);
            Assert.DoesNotContain("billing", ledger, StringComparison.OrdinalIgnoreCase);
        });
    }

    private Task RunMeshAsync(string key, Func<HttpClient, People, Task> run) => MeshRun.RunAsync(Data, "daprd", async app =>
    {
        await app.ResourceNotifications.WaitForResourceHealthyAsync("router").WaitAsync(MeshRun.Limit);
        using var router = app.CreateHttpClient("router");
        router.DefaultRequestHeaders.Authorization = new("Bearer", key);
        var people = await new People(router, Data).ReadyAsync(MeshRun.Limit);
        await Eventually.AnswersAsync(() => router.HasReadyAsync(6), "all experts are ready", MeshRun.Limit);
        await run(router, people);
    }, settings: [$"--Mesh:ApiKeysFile={Keys}"]);

    /// <returns>The id of the memory that the answer used; null if none.</returns>
    private static async Task<string?> UsedAsync(HttpClient router, string key, string question)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/chat/completions") { Content = JsonContent.Create(RouterClient.Chat(question, maxTokens: 1)) };
        request.Headers.Authorization = new("Bearer", key);
        using var response = await router.SendAsync(request);
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        return JsonElement.Parse(body).TryGetProperty("mesh", out var mesh) && mesh.TryGetProperty("memories", out var used) ? used[0].GetProperty("id").GetString() : null;
    }

    private async Task<string> KeyAsync(string name, string role) => (await RunAsync("api-keys", "add", name, "--role", role, "--file", Keys)).Split('\n')[0];

    private async Task<string> LineAsync(string key, params string[] arguments) => (await RunAsync([.. arguments, "--api-key", key])).Split('\n')[0];

    private async Task<string> RunAsync(params string[] arguments)
    {
        var (code, said) = await MeshTool.RunAsync(Data, arguments);
        Assert.True(code == 0, said);
        return said;
    }
}
