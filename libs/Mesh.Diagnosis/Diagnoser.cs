using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Diagnosis.Causes;
using Mesh.Diagnosis.Layouts;
using Mesh.Diagnosis.Replaying;

namespace Mesh.Diagnosis;

/// <summary>Whose waiting is to be explained.</summary>
public sealed record WaitQuestion(DateTimeOffset Since, DateTimeOffset Until)
{
    /// <summary>Only this request's. The other records still tell what happened around it.</summary>
    public RequestRecord? Request { get; init; }

    /// <summary>Null: the reader may see all records. Otherwise no change is replayed, since that would tell of other people's requests.</summary>
    public Func<RequestRecord, bool>? IsVisible { get; init; }

    /// <summary>Only causes with a change that stays within these machines. Null: all causes.</summary>
    public IReadOnlySet<string>? Machines { get; init; }

    /// <summary>The layout is that of a machine's local router, so it also explains the answers that were given alone.</summary>
    public bool IsOnMachine { get; init; }
}

/// <summary>Says why people waited, and what would help. It asks no model, and the same input gives the same report.</summary>
public static class Diagnoser
{
    private const int MaxCauses = 16, MinQuiet = 5, MinRepeats = 4;
    private const double MinShare = 0.1;

    /// <summary>The least loss that is named at all, that is named for a single request, and that is named even in a busy day.</summary>
    private const double MinSeconds = 0.05, SingleSeconds = 5, LargeSeconds = 60;

    /// <param name="records">Everybody's in the question's period.</param>
    public static WaitReport Explain(
        IEnumerable<RequestRecord> records, MeshLayout layout, WaitQuestion question, CancellationToken cancellationToken = default)
    {
        var users = records.Where(record => !record.Background).ToList();
        var shown = users.FindAll(record => question.IsVisible?.Invoke(record) != false && (question.Request ?? record).Number == record.Number);
        // The times of a request that missed a machine say nothing of the layout, and must lead to no change of it.
        var jobs = Job.Of(users.Where(record => record.Absences is null && (!record.Alone || question.IsOnMachine)), layout, cancellationToken);
        var visible = jobs.Where(job => question.IsVisible?.Invoke(job.Record) != false).ToHashSet();
        var asked = question.Request is { } one ? visible.Where(job => job.Record.Number == one.Number).ToHashSet() : visible;
        var byModel = visible.ToLookup(job => job.Record.Model);
        var search = question.IsVisible is null ? new CureSearch(jobs, layout, question.Machines, cancellationToken) : null;
        var causes =
            from suspect in Suspects(jobs, layout, question.Request is not null)
            let all = suspect.Losses.Where(loss => loss.IsNoticed && visible.Contains(loss.Job)).ToList()
            let losses = all.FindAll(loss => asked.Contains(loss.Job))
            let related = all.Select(loss => loss.Record.Model).Distinct().SelectMany(model => byModel[model]).ToList()
            where losses.Count > 0 && (question.Request is not null || Matters(suspect, losses, related))
            let lost = losses.Sum(loss => loss.Seconds)
            orderby lost descending
            select new WaitCause(
                IdOf(suspect), suspect.Kind, suspect.Describe(losses), Math.Round(lost, 3), losses.Count, losses.Max(loss => loss.Record.Number),
                search?.Find(suspect, all) ?? new(suspect.Advice) { Done = HasStopped(all, related) });
        List<WaitCause> named = [.. causes.Take(MaxCauses).Where(cause => question.Machines is null || cause.Cure.Change is not null)];
        return new(question.Since, question.Until, shown.Count, Math.Round(shown.Sum(record => record.Seconds), 3), named)
        {
            Request = question.Request,
            Troubles = question.Machines is null ? Troubles.Find(shown) : [],
        };
    }

    private static IEnumerable<Suspect> Suspects(List<Job> jobs, MeshLayout layout, bool isOfOneRequest) =>
    [
        .. LoadCauses.Evictions(jobs, layout), .. LoadCauses.Expiries(jobs, layout),
        .. PromptCauses.ChangingStarts(jobs), .. PromptCauses.LostCaches(jobs), .. PromptCauses.Thinking(jobs),
        .. QueueCause.Find(jobs, layout, isOfOneRequest), QueueCause.Budgets(jobs), .. MixCause.Find(jobs, layout),
        .. HardwareCauses.LeftGpus(jobs, layout), .. HardwareCauses.SlowLinks(jobs, layout),
    ];

    /// <param name="related">All requests for the same models.</param>
    private static bool Matters(Suspect suspect, List<Loss> losses, List<Job> related)
    {
        var lost = losses.Sum(loss => loss.Seconds);
        if (lost < (losses.Count == 1 ? SingleSeconds : MinSeconds))
            return false;
        // A first load is unavoidable, so it hides no cause.
        var total = related.Select(job => job.Record)
            .Sum(record => record.Seconds - (record.Replicas.Any(work => work.Load is LoadReason.First or LoadReason.NoWorker) ? record.LoadSeconds : 0));
        var isConstant = suspect.UsualShare is null && losses.Count >= MinRepeats && 2 * losses.Count >= related.Count;
        var isPainful = lost >= LargeSeconds && 2 * lost >= losses.Sum(loss => loss.Record.Seconds);
        return isConstant || isPainful || lost >= (suspect.UsualShare ?? MinShare) * total;
    }

    /// <summary>At its earlier rate it would have happened three more times since. Chance explains that in 5 % of cases (the rule of three).</summary>
    private static bool HasStopped(List<Loss> losses, List<Job> related)
    {
        var quiet = related.Count(job => job.Arrival > losses[^1].Job.End);
        return quiet >= Math.Max(MinQuiet, 3.0 * (related.Count - quiet) / losses.Count);
    }

    private static string IdOf(Suspect suspect) => JsonNamingPolicy.KebabCaseLower.ConvertName(suspect.Kind.ToString())
        + "-" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(suspect.Subject)).AsSpan(0, 4));
}
