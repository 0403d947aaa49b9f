using System.Text.Json;
using Mesh.Governance.State;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Observing;

namespace SelfPrompt.Agent.Tasks.Waits;

/// <summary>Finds out from when on requests show what a change does. No read wakes the mesh.</summary>
internal sealed class TrialStart(MeshClient mesh)
{
    /// <summary>By the ledger, because the agent may have been away at that time.</summary>
    /// <exception cref="InvalidOperationException">It was not promoted.</exception>
    public async Task<DateTimeOffset> PromotedAsync(JsonElement proposal, CancellationToken cancellationToken)
    {
        var id = EntryIds.Configuration(Stage.Promoted, proposal.GetProperty("hash").GetString()!);
        for (var after = proposal.GetProperty("index"); ;)
        {
            var page = await mesh.GetAsync(
                $"ledger/find?wake=false&type={EntryTypes.Configuration}&text={id}&limit=1&after={after}", cancellationToken);
            if (page.GetProperty("entries") is var found && found.GetArrayLength() > 0)
                return DateTimeOffset.FromUnixTimeMilliseconds(found[0].GetProperty("entry").GetProperty("time").GetInt64());
            if (!page.TryGetProperty("next", out after))
                throw new InvalidOperationException($"The ledger has no entry {id}.");
        }
    }

    /// <summary>Whether one of these machines downloads a model. Only then does a whole model give a reason while it loads.</summary>
    public async Task<bool> IsFetchingAsync(IReadOnlyList<string> machines, CancellationToken cancellationToken) =>
        (await mesh.GetAsync("mesh/experts?wake=false&search=loading&limit=1000", cancellationToken)).GetProperty("experts").EnumerateArray()
            .Any(replica => Observer.TextOf(replica, "state") == "loading" && Observer.TextOf(replica, "reason") is not null
                && machines.Contains(Observer.TextOf(replica, "machine") ?? Observer.TextOf(replica, "worker")));
}
