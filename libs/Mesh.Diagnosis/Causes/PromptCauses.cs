using Mesh.Contracts.Records;
using Mesh.Diagnosis.Replaying;
using static Mesh.Diagnosis.Causes.Words;

namespace Mesh.Diagnosis.Causes;

/// <summary>Tokens that are read twice, or written in vain. Their cures lie with the client or in a computer's own settings.</summary>
internal static class PromptCauses
{
    /// <summary>Clients probe a model with fewer tokens, and expect no answer.</summary>
    private const int MinThought = 8;

    public static IEnumerable<Suspect> ChangingStarts(IReadOnlyList<Job> jobs) =>
        from client in Misses(jobs, MissReason.StartChanged)
        select new Suspect(
            CauseKind.ChangingPrompt, $"{client.Key}", client,
            losses => $"The start of the prompts for {Quoted(client.Key.Model)}{From(losses[0].Record)} keeps changing "
                + $"near token {Number(losses.Select(loss => loss.Record.CacheMiss!.ChangedAt ?? 0).Order().ElementAt(losses.Count / 2))}, so "
                + Reread(losses),
            "In the client, move what changes to the end of the prompt. Look for a time, an id, reordered tools or dropped turns.");

    public static IEnumerable<Suspect> LostCaches(IReadOnlyList<Job> jobs) =>
    [
        .. Lost(jobs, MissReason.Evicted, "are pushed out of the cache by others",
            "Give the prompt cache more of the disk with Mesh__Inference__PromptCacheBytes."),
        .. Lost(jobs.Where(job => job.Record.Replicas.All(work => work.Load is null or LoadReason.First or LoadReason.NoWorker)), MissReason.Unloaded,
            "lose their cache when it is unloaded", "Keep the prompt cache on disk, and give it room with Mesh__Inference__PromptCacheBytes."),
        .. Lost(jobs, MissReason.OtherMachine, "move to machines that lack their cache",
            "Give these machines the same Mesh__Inference__CacheType and a fast link. Only own machines share their caches."),
        .. Lost(jobs, MissReason.Off, "turn the cache off", "Remove \"cache_prompt\": false from the client's requests."),
    ];

    public static IEnumerable<Suspect> Thinking(IReadOnlyList<Job> jobs) =>
        from job in jobs
        let record = job.Record
        where record is { Outcome: RequestOutcome.Length, ReasoningTokens: >= MinThought }
            && record.ReasoningTokens >= 0.8 * record.CompletionTokens
        group new Loss(job, job.BusySeconds) by (record.Key, record.Model) into client
        select new Suspect(
            CauseKind.Thinking, $"{client.Key}", client,
            losses => $"Thinking uses up the token limit of {Quoted(client.Key.Model)}. "
                + $"{Count(losses.Count, "request")}{From(losses[0].Record)} "
                + $"got little or no answer within {Count(losses.Max(loss => loss.Record.CompletionTokens), "token")}.",
            "In the client, raise max_tokens, set reasoning_budget_tokens below it, or turn thinking off.");

    private static IEnumerable<IGrouping<(string? Key, string Model), Loss>> Misses(IEnumerable<Job> jobs, MissReason reason) => jobs
        .Select(job => new Loss(job, job.RereadSeconds(reason))).Where(loss => loss.Seconds > 0)
        .GroupBy(loss => (loss.Record.Key, loss.Record.Model));

    private static IEnumerable<Suspect> Lost(IEnumerable<Job> jobs, MissReason reason, string what, string advice) =>
        from model in Misses(jobs, reason).SelectMany(client => client).GroupBy(loss => loss.Record.Model)
        select new Suspect(
            CauseKind.LostCache, $"{reason} {model.Key}", model, losses =>
                $"Conversations with {Quoted(model.Key)} {what}. {Reread(losses)}", advice);

    private static string Reread(List<Loss> losses) =>
        $"{Count(losses.Count, "request")} read {Count(losses.Sum(loss => (long)loss.Record.CacheMiss!.RereadTokens), "token")} again.";
}
