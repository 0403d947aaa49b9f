using System.Text.Json;
using Mesh.Contracts.Observations;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Observing;
using SelfPrompt.Agent.Runs.Children;
using SelfPrompt.Agent.RunState;

namespace SelfPrompt.Agent.Runs;

/// <summary>Finds the tasks that have something new to look at. It does not wake the mesh, and its only memory is the ledger.</summary>
internal sealed class News(MeshClient mesh, RunLog log, RequestRecords records, Assignments assignments)
{
    public async Task<TaskKind[]> KindsAsync(CancellationToken cancellationToken)
    {
        var seen = (await mesh.GetAsync("mesh/observations?wake=false", cancellationToken))
            .Deserialize(ObservationJson.Default.RouterObservations)!;
        var mixed = seen.Experts.Count(use => use.Asked > 0) > 1 ? await LastMixAsync(seen.From, cancellationToken) : 0;
        var rated = Last(seen.Feedback.Where(rating => !rating.Up).Select(rating => rating.At));
        var refused = Last(seen.Security.Where(refusal => refusal.Key != AgentKeys.ApiKeyName).Select(refusal => refusal.At));
        (TaskKind Kind, long At)[] newest =
        [
            (TaskKind.SchedulerOptimization, mixed), (TaskKind.ConfigTuning, mixed), (TaskKind.SecurityLogAnalysis, Math.Max(mixed, refused)),
            (TaskKind.TestGeneration, Math.Max(mixed, rated)), (TaskKind.GovernanceProposalDraft, Math.Max(mixed, rated)),
        ];
        var runs = mixed + rated + refused == 0 ? [] : LoggedRun.AllOf(await log.NewestAsync(RunLog.MostRuns, cancellationToken));
        var kinds = newest.Where(news => news.At > 0 && !runs.Any(run => run.Steps[0].Created >= news.At && Covers(run, news.Kind)))
            .Select(news => news.Kind);
        return await assignments.HasNewsAsync(cancellationToken) ? [.. kinds, TaskKind.Waiting] : [.. kinds];
    }

    /// <summary>A scheduled run of several kinds counts for all, because the others had nothing new then.</summary>
    private static bool Covers(LoggedRun run, TaskKind kind) => run.Steps[0].Summary is var summary
        && summary.Split(':')[0] is var name && (name == Runs.NameOf(null) || name == Runs.NameOf(kind))
        && !summary.Contains(Runs.ForIdea, StringComparison.Ordinal);

    /// <summary>When several experts last worked on one answer. Models that are each called by name are no mix.</summary>
    private async Task<long> LastMixAsync(DateTimeOffset since, CancellationToken cancellationToken)
    {
        var experts = (await mesh.GetAsync("mesh/experts?wake=false&replicas=0&limit=1000", cancellationToken)).GetProperty("experts");
        var voters = experts.EnumerateArray()
            .Count(expert => expert.TryGetProperty("in_mesh", out var part) && Observer.TextOf(part, "role") is "leader" or "voter");
        return voters < 2 ? 0 : Last((await records.SinceAsync(since, [], cancellationToken))
            .Where(request => request.Model == "mesh" || request.Replicas.DistinctBy(work => work.Expert).Count() > 1)
            .Select(request => request.At));
    }

    /// <summary>Unix seconds; 0 for none.</summary>
    private static long Last(IEnumerable<DateTimeOffset> times) => times.Select(at => at.ToUnixTimeSeconds()).DefaultIfEmpty().Max();
}
