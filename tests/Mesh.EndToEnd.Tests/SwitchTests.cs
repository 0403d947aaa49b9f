using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests;

/// <summary>One set of data, whichever host and sidecar: what was kept, decided and begun on one is there, and goes on, on the other.</summary>
[Trait("Suite", "Full")]
public sealed class SwitchTests : IDisposable
{
    private static readonly ExpertId Quarantined = ExpertId.Parse("lexicon");
    private readonly string _data = Directory.CreateTempSubdirectory("mesh-switch-").FullName;
    private string _response = "", _waiting = "", _tried = "";

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [SkippableFact]
    public async Task A_mesh_goes_on_from_the_embedded_sidecar_to_daprd_and_back()
    {
        Skip.If(DaprPrograms.Missing is not null, DaprPrograms.Missing);
        await ThereAndBackAsync(run => RunAsync("daprd", run));
    }

    [Fact]
    public Task A_mesh_goes_on_from_AppHost_to_serve_and_after_a_kill_back() => ThereAndBackAsync(run => MeshRun.ServeAsync(_data, run));

    private async Task ThereAndBackAsync(Func<Func<HttpClient, People, Task>, Task> runThere)
    {
        await RunAsync("embedded", BeginAsync);
        await runThere(async (router, people) =>
        {
            await IsThereAsync(router, people);
            await DecideAsync(people);
            await people.OverAsync(_tried);
            _waiting = await LeaveOneWaitingAsync(people, 2000);
        });
        await RunAsync("embedded", async (router, people) =>
        {
            await IsThereAsync(router, people);
            await DecideAsync(people);
        });
    }

    private async Task BeginAsync(HttpClient router, People people)
    {
        using var offline = await router.PostAsync("/mesh/experts/unix/offline", null);
        Assert.True(offline.IsSuccessStatusCode);
        await Eventually.AnswersAsync(async () => (await router.ExpertsAsync()).Single(e => e.Id == "arithmetic").State == "ready", "arithmetic answers", MeshRun.Limit);
        using var kept = await router.PostAsJsonAsync("/v1/responses", new { model = "arithmetic", input = "What is 17 + 25?", temperature = 0, store = true });
        _response = (await kept.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("id").GetString()!;
        var change = await people.ProposeAsync("ada", new QuarantineExpert(Quarantined, "its definitions are wrong"));
        await people.ApproveAsync(change, "ben", "cleo");
        Assert.Equal("promoted", await people.OverAsync(change));
        _tried = await people.ProposeAsync("ada", new SetEnsemble(new() { ["k"] = 3 }));
        await people.ApproveAsync(_tried, "ben", "cleo");
        // By its entry, which stays: it is "deploying" for two seconds only.
        await Eventually.AnswersAsync(() => people.IsCommittedAsync(EntryIds.Configuration(Stage.Canary, _tried)), "a change is tried", MeshRun.Limit);
        _waiting = await LeaveOneWaitingAsync(people, 1000);
    }

    /// <returns>A proposal that lacks one vote.</returns>
    private static async Task<string> LeaveOneWaitingAsync(People people, int limit)
    {
        var hash = await people.ProposeAsync("ada", new SetRateLimit(limit));
        await people.ApproveAsync(hash, "ben");
        Assert.Equal("open", await people.StatusAsync(hash));
        return hash;
    }

    private async Task IsThereAsync(HttpClient router, People people)
    {
        Assert.Equal("offline", (await router.ExpertsAsync()).Single(e => e.Id == "unix").State);
        Assert.Contains("42", await router.GetStringAsync($"/v1/responses/{_response}"));
        Assert.Contains(Quarantined, (await people.ConfigurationAsync()).Routing.Experts.Quarantined);
    }

    /// <summary>The vote that was missing, and what it decides is committed by the witnesses.</summary>
    private async Task DecideAsync(People people)
    {
        Assert.Equal((HttpStatusCode.OK, null), await people.VoteAsync("cleo", _waiting, VoteChoice.Approve));
        Assert.Equal("promoted", await people.OverAsync(_waiting));
        await people.VerifyLedgerAsync();
    }

    private Task RunAsync(string sidecar, Func<HttpClient, People, Task> run) => MeshRun.RunAsync(_data, sidecar, run);
}
