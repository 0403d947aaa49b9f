using System.Net.Http.Json;
using System.Text.Json;
using Governance.Workflows.Tests.Faults;
using Mesh.Testing.Sidecars;

namespace Governance.Workflows.Tests.Machines;

[Collection(nameof(FaultCollection)), Trait("Suite", "Full")]
public sealed class JoinBurstTests
{
    private const int Machines = 300;

    [Fact]
    public async Task Machines_that_join_all_at_once_become_known_to_every_node()
    {
        await using var mesh = await GovernedMesh.StartAsync(new EmbeddedProcesses(comesBack: true));
        var (ada, now) = (GovernedMesh.People["ada"], DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        await Task.WhenAll(Enumerable.Range(0, Machines).Select(i => MachineLab.Notes(GovernedMesh.Name, ada, $"m{i}", now)).ToArray().Select(async notes =>
        {
            await PostAsync("machines/invitations", notes.Invitation);
            await PostAsync("machines", notes.Request);
        }));
        await PostAsync("machines/revocations", MachineLab.Revocation(GovernedMesh.Name, ada, "m0", now));
        var decided = (await mesh.ReplayAsync()).Configuration!;
        Assert.Equal(Machines - 1, decided.Machines!.Count);
        await mesh.EventuallyAsync(() => Task.FromResult(mesh.Routers.All(router => router.Node.Configuration == decided)), () => "every node has the ledger's machines");

        Assert.Equal(Machines - 1, (await GetAsync("configuration")).GetProperty("machines").GetArrayLength());
        Assert.False((await GetAsync("configuration?machines=false")).TryGetProperty("machines", out _));
        Assert.Equal(1, (await GetAsync("machines?name=m7")).GetProperty("machines").GetArrayLength());
        foreach (var side in (string[])["before", "after"])
        {
            Assert.Equal(Machines - 1, (await DryRunAsync("")).GetProperty(side).GetProperty("machines").GetArrayLength());
            Assert.False((await DryRunAsync("?machines=false")).GetProperty(side).TryGetProperty("machines", out _));
        }
        await mesh.VerifyAsync();

        async Task<JsonElement> DryRunAsync(string query)
        {
            using var answer = await mesh.Http.PostAsJsonAsync($"/governance/dry-run{query}", new { operation = new { kind = "set_rate_limit", per_minute = 60 } });
            return JsonElement.Parse(await answer.Content.ReadAsStringAsync());
        }

        async Task PostAsync(string path, string note)
        {
            using var content = new StringContent(note);
            using var answer = await mesh.Http.PostAsync($"/governance/{path}", content);
            Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        }

        async Task<JsonElement> GetAsync(string path) => JsonElement.Parse(await mesh.Http.GetStringAsync($"/governance/{path}"));
    }
}
