using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Operations;
using SelfPrompt.Agent.Json;
using SelfPrompt.Agent.Observing;

namespace SelfPrompt.Agent.Reviewing;

/// <summary>Tells whether operations change the same thing, whatever their values.</summary>
internal static class Conflicts
{
    private const long WeekSeconds = 7 * 86_400;

    public static bool Between(Operation one, Operation other) => TargetsOf(one).Intersect(TargetsOf(other)).Any();

    /// <summary>Why people should not be asked for this now; null if they may be.</summary>
    /// <param name="now">Unix seconds.</param>
    public static string? WhyNot(Operation operation, IReadOnlyList<OwnProposal> proposals, long now)
    {
        foreach (var earlier in proposals.Where(proposal => Between(operation, proposal.Operation)))
        {
            if (earlier.IsOpen)
                return $"It is already proposed as {earlier.Hash[..12]}.";
            // A proposal does not say when it was decided, so its deadline stands in for that.
            var ended = proposals.FirstOrDefault(end => end.Operation == new EndTrial(earlier.Hash))?.Created
                ?? (earlier.Status == "expired" ? earlier.Deadline : Math.Min(earlier.Deadline, earlier.Created + WeekSeconds));
            if (earlier.Status is "rejected" or "expired" or "undone" or "failed" && now < ended + WeekSeconds)
                return $"It is not proposed again for a week, because {earlier.Hash[..12]} ended as {earlier.Status}.";
        }
        return null;
    }

    private static IEnumerable<string> TargetsOf(Operation operation) => operation switch
    {
        TuneModels tune => tune.Models.SelectMany(model => SettingsOf(model).Select(setting => $"{setting} {model.Expert}")),
        SetReplicas set => [$"placement {set.Expert}"],
        SetVoters set => [$"voters {set.Ensemble}"],
        SetEnsemble set => set.Ensemble.Named.Select(setting => $"ensemble {set.Pool} {setting.Name}"),
        SetGate set => [$"gate {set.Pool}"],
        SetRateLimit set => [$"rate {set.Key}"],
        RevokeApiKey revoke => [$"key {revoke.Key}"],
        QuarantineExpert quarantine => [$"quarantine {quarantine.Expert}"],
        _ => [JsonSerializer.Serialize(operation, AgentJson.Options)],
    };

    private static IEnumerable<string> SettingsOf(ModelTuning model)
    {
        (string Name, object? Value)[] all =
            [("keep-alive", model.KeepAliveSeconds), ("context", model.ContextLength), ("cache", model.CacheType), ("placement", model.Machines)];
        var removesAll = all.All(setting => setting.Value is null);
        return all.Where(setting => removesAll || setting.Value is not null).Select(setting => setting.Name);
    }
}
