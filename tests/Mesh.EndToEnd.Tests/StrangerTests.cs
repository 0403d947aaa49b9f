using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance;
using Mesh.Governance.Acts;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests;

/// <summary>A mesh whose workers count as strangers': their answers are audited, and what audits have shown is in the ledger.</summary>
public abstract class StrangerMesh(string sidecar) : MeshFixture($"--Mesh:Sidecar={sidecar}", "--Mesh:OwnWorkers=false", "--Mesh:Fieldprint:FirstAudits=2");

public sealed class StrangersOnTheEmbeddedSidecar() : StrangerMesh("embedded");

public sealed class StrangersOnDaprd() : StrangerMesh("daprd")
{
    public override string? Missing => DaprPrograms.Missing;
}

public abstract class StrangerContract<TMesh>(TMesh mesh) : IClassFixture<TMesh> where TMesh : StrangerMesh
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    [SkippableFact]
    public async Task Honest_experts_prove_themselves_and_a_breach_ends_in_quarantine()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        await Eventually.AnswersAsync(async () =>
        {
            await mesh.Router.AskAsync("Tell me about the sea.");
            return (await ExpertsAsync()).Any(e => e.GetProperty("audits") is { ValueKind: JsonValueKind.Object } audits && audits.GetProperty("passed").GetInt32() >= 2);
        }, "an expert has passed its audits", Limit);
        AuditReport? told = null;
        await Eventually.AnswersAsync(async () =>
        {
            told = (await RecordsAsync()).GetProperty("reports").EnumerateArray().Select(r => r.Deserialize(GovernanceJson.Default.AuditReport)).SingleOrDefault();
            return told is { Findings.Count: > 0 };
        }, "the ledger has a report", Limit);
        Assert.Empty((await RecordsAsync()).GetProperty("breaches").EnumerateArray());

        // No worker here can be made to lie. What its router would say of one is signed with that router's key.
        using var router = SigningKey.Load(Path.Combine(mesh.Data, "nodes", "router", "node.key"));
        var breach = told! with { Created = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), Seed = null, Findings = [new(ExpertId.Parse("unix"), 1, 40, Breach: true)] };
        using var note = new StringContent(SignedAct.Sign(breach, router).Note.ToString(), Encoding.UTF8, "text/plain");
        using var answer = await mesh.Router.PostAsync("/governance/audits", note);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        await Eventually.AnswersAsync(async () =>
            (await ExpertsAsync()).Single(e => e.GetProperty("id").GetString() == "unix").GetProperty("state").GetString() == "quarantined", "unix is quarantined", Limit);
        Assert.Equal("unix", (await RecordsAsync()).GetProperty("breaches")[0].GetProperty("expert").GetString());
    }

    private async Task<IEnumerable<JsonElement>> ExpertsAsync() => (await mesh.Router.GetFromJsonAsync<JsonElement>("/mesh/experts")).GetProperty("experts").EnumerateArray();

    private Task<JsonElement> RecordsAsync() => mesh.Router.GetFromJsonAsync<JsonElement>("/governance/audits");
}

[Trait("Suite", "Full")]
public sealed class StrangersOnTheEmbeddedSidecarTests(StrangersOnTheEmbeddedSidecar mesh) : StrangerContract<StrangersOnTheEmbeddedSidecar>(mesh);

[Trait("Suite", "Full")]
public sealed class StrangersOnDaprdTests(StrangersOnDaprd mesh) : StrangerContract<StrangersOnDaprd>(mesh);
