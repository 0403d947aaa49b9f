using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Mesh.Features.Apps;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Receipts;
using Mesh.Ledger.Tree;

namespace Mesh.Features.Audits;

/// <summary>What a replica of a fleet exchanges with governance, which keeps the fleet's seeds and writes its reports. One caller at a time.</summary>
public sealed class FleetReports(AuditStore store, IMeshNode node, MeshApps apps, TimeProvider time)
{
    private const int MaxAnswerBytes = 16 << 10;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    /// <summary>Does nothing while the store has the fleet's seed.</summary>
    /// <exception cref="HttpRequestException">Governance is away, or refuses.</exception>
    public async Task RenewSeedAsync(CancellationToken cancellationToken)
    {
        if (store.HasFleetSeed || node.Fleet is not { } fleet)
            return;
        var asked = time.GetTimestamp();
        var request = new SeedRequest(node.Configuration!.Mesh, fleet.Name, time.GetUtcNow().ToUnixTimeSeconds());
        var (_, given) = await PostAsync("seed", request, FleetReportsJson.Default.FleetSeed, cancellationToken);
        store.UseFleetSeed(given.Seed is { Length: 32 } seed ? new(seed) : throw new JsonException("A seed has 32 bytes."),
            asked, TimeSpan.FromSeconds(given.Seconds));
    }

    /// <returns>The ledger's entry, and the report's place in it. Null: this replica's key is not its fleet's.</returns>
    /// <exception cref="HttpRequestException">Governance is away, or refuses.</exception>
    public async Task<(string Entry, BatchPart Batch)?> SendAsync(Hash[] heads, AuditFinding[] findings, bool isUrgent, CancellationToken cancellationToken)
    {
        if (node.Fleet is not { } fleet)
            return null;
        var report = new ReplicaAudits(node.Configuration!.Mesh, fleet.Name, node.Name, time.GetUtcNow().ToUnixTimeMilliseconds(),
            heads.Length, MerkleTree.Root(heads).Hex, findings, isUrgent);
        var (note, place) = await PostAsync("replicas", report, FleetReportsJson.Default.BatchPlace, cancellationToken);
        return (place.Entry, new(note, place.Index, place.Path));
    }

    private async Task<(string Note, TAnswer Answer)> PostAsync<TAct, TAnswer>(
        string path, TAct act, JsonTypeInfo<TAnswer> json, CancellationToken cancellationToken) where TAct : IAct<TAct>
    {
        var note = node.Sign(SignedAct.TextOf(act))?.ToString() ?? throw new HttpRequestException("This replica cannot sign yet.");
        using var deadline = new CancellationTokenSource(Limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{MeshApp.Governance.Address}/governance/audits/{path}");
        request.Content = new StringContent(note);
        using var response = await apps.Client.SendAsync(request, either.Token);
        await response.Content.LoadIntoBufferAsync(MaxAnswerBytes, either.Token);
        if (!response.IsSuccessStatusCode)
            throw new HttpRequestException($"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync(either.Token)}");
        return (note, await response.Content.ReadFromJsonAsync(json, either.Token) ?? throw new JsonException("The answer is null."));
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(FleetSeed))]
[JsonSerializable(typeof(BatchPlace))]
public sealed partial class FleetReportsJson : JsonSerializerContext;
