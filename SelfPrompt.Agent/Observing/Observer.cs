using System.Text.Json;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Observations;
using Mesh.Ensemble;
using Mesh.Governance;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Json;
using SelfPrompt.Agent.Policy;

namespace SelfPrompt.Agent.Observing;

/// <summary>Reads what a run looks at, with tools that change nothing.</summary>
internal sealed class Observer(MeshClient mesh, AgentKeys keys, TimeProvider time)
{
    internal const int MostExperts = 128;
    private const int ExpertsPerPage = 1000;
    private const int MostProposals = 500;
    private const int MostDescription = 500;
    private const int MostBytes = 900_000;   // of an artifact's 1 MiB

    public async Task<MeshObservation> ObserveAsync(ToolGate gate, CancellationToken cancellationToken)
    {
        var configuration = (await ReadAsync("governance/configuration?machines=false")).Deserialize(GovernanceJson.Default.MeshConfiguration)!;
        var status = await ReadAsync("mesh/status");
        var settings = status.GetProperty("ensemble").Deserialize<EnsembleOptions>()!;
        var reader = status.TryGetProperty("gate_reader", out var named) ? named.GetString() : null;
        var pools = status.GetProperty("pools").EnumerateArray().Select(Pool).ToArray();
        var experts = new List<SeenExpert>();
        for (int offset = 0, total = 1; offset < total; offset += ExpertsPerPage)
        {
            // Asked by its own name, a replica would get users' texts even where the operator keeps them off its machine.
            var page = await ReadAsync($"mesh/experts?replicas=0&offset={offset}&limit={ExpertsPerPage}");
            experts.AddRange(page.GetProperty("experts").EnumerateArray()
                // The models of other servers are in no mixture, so there is nothing to tune.
                .Where(e => !e.TryGetProperty("server", out _) && !e.TryGetProperty("on_server", out _))
                .Where(e => !e.TryGetProperty("replica_of", out var first) || first.ValueKind == JsonValueKind.Null).Select(Seen));
            total = page.TryGetProperty("total", out var all) ? all.GetInt32() : 0;
        }
        var router = (await ReadAsync("mesh/observations")).Deserialize(ObservationJson.Default.RouterObservations)!;
        var proposals = await gate.CallAsync(ToolTable.ReadMesh, new { path = "governance/proposals" }, Label.Derived, 0, OwnAsync, cancellationToken);
        return Fitted(new(time.GetUtcNow().ToUnixTimeMilliseconds(), configuration, settings, [.. experts.DistinctBy(e => e.Id)], router, proposals, reader) { Pools = pools });

        Task<JsonElement> ReadAsync(string path) => gate.CallAsync(ToolTable.ReadMesh, new { path }, Label.Derived, 0, stop => mesh.GetAsync(path, stop), cancellationToken);
    }

    /// <summary>This agent's proposals, newest first.</summary>
    public async Task<IReadOnlyList<OwnProposal>> OwnAsync(CancellationToken cancellationToken) =>
    [
        .. (await mesh.GetAsync($"governance/proposals?wake=false&limit={MostProposals}", cancellationToken)).GetProperty("proposals")
        .EnumerateArray()
            .Where(p => p.GetProperty("proposer").GetString() == keys.Member).Select(Own),
    ];

    /// <summary>With the busiest experts, and as much of what people wrote as an artifact holds.</summary>
    internal static MeshObservation Fitted(MeshObservation seen)
    {
        if (seen.Experts.Count > MostExperts)
        {
            var uses = seen.Router.Experts.ToLookup(use => use.Expert, use => use.Asked);
            var kept = seen.Experts.OrderByDescending(e => uses[e.Id].Sum()).ThenByDescending(e => e.State == "ready").Take(MostExperts).Select(e => e.Id).ToHashSet();
            seen = seen with
            {
                Experts = [.. seen.Experts.Where(e => kept.Contains(e.Id))],
                MoreExperts = seen.Experts.Count - kept.Count,
                Router = seen.Router with { Experts = [.. seen.Router.Experts.Where(use => kept.Contains(use.Expert))] },
            };
        }
        while (JsonSerializer.SerializeToUtf8Bytes(seen, AgentJson.Options).Length > MostBytes && seen.Router.Feedback.Count + seen.Router.Security.Count + seen.Router.LowConfidence.Count > 0)
            seen = seen with
            {
                Router = seen.Router with
                {
                    Feedback = [.. seen.Router.Feedback.Take(seen.Router.Feedback.Count / 2)],
                    Security = [.. seen.Router.Security.Take(seen.Router.Security.Count / 2)],
                    LowConfidence = [.. seen.Router.LowConfidence.Take(seen.Router.LowConfidence.Count / 2)],
                },
            };
        return seen;
    }

    private static SeenPool Pool(JsonElement pool) => new(
        pool.GetProperty("family").GetString()!, pool.GetProperty("default").GetBoolean(), pool.GetProperty("ensemble").Deserialize<EnsembleOptions>()!,
        pool.GetProperty("tokenizer_fingerprint").GetString(), pool.GetProperty("gate_reader").GetString());

    private static SeenExpert Seen(JsonElement expert)
    {
        var (id, state) = (expert.GetProperty("id").GetString()!, expert.GetProperty("state").GetString()!);
        if (!expert.TryGetProperty("model", out var model) || model.ValueKind != JsonValueKind.Object)
            return new(id, state, null);
        var words = model.TryGetProperty("description", out var description) ? description.GetString() : null;
        return new(id, state, words is { Length: > MostDescription } ? words[..MostDescription] : words, model.GetProperty("tokens_per_second").GetDouble())
        {
            Pool = expert.TryGetProperty("pool", out var pool) ? pool.GetString() : null,
            Machine = TextOf(expert, "host_name") ?? TextOf(expert, "worker"),
            HasNoVote = expert.TryGetProperty("in_mesh", out var part) && part.ValueKind == JsonValueKind.Object
                && part.GetProperty("role").GetString() is "fallback" or "specialist",
        };
    }

    internal static OwnProposal Own(JsonElement proposal) => new(
        proposal.GetProperty("hash").GetString()!, proposal.GetProperty("status").GetString()!, proposal.GetProperty("operation").Deserialize(GovernanceJson.Default.Operation)!,
        proposal.TryGetProperty("outcome", out var outcome) ? outcome.GetString() : null)
    {
        Created = proposal.GetProperty("created").GetInt64(),
        Deadline = proposal.GetProperty("deadline").GetInt64(),
    };

    internal static string? TextOf(JsonElement json, string field) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(field, out var value) ? value.GetString() : null;
}
