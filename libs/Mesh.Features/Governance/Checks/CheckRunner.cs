using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.TokenLoop;
using Mesh.Features.Governance.Routing;
using Mesh.Governance.Checks;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Serving;

namespace Mesh.Features.Governance.Checks;

/// <summary>What one run of the checks asks, and what it has found so far.</summary>
/// <param name="OnProgress">Gets a sentence for people.</param>
public sealed record CheckRun(IReadOnlyList<QuestionSet> Sets, Action<string> OnProgress, CancellationToken Cancellation)
{
    public List<ModelResult> Models { get; } = [];

    /// <summary>Sentences about what was not compared.</summary>
    public List<string> Notes { get; } = [];
}

/// <summary>A model under one configuration.</summary>
/// <param name="Gates">Those that the configuration names, by their hashes.</param>
public sealed record Side(string Model, MeshConfiguration? Configuration, IReadOnlyDictionary<string, GateModel> Gates)
{
    /// <summary>The only ones that may take part; null: all of the model's.</summary>
    public IReadOnlyList<string>? Experts { get; init; }

    /// <summary>The one of <see cref="TrialExperts"/> that may answer here.</summary>
    public ExpertId? OnTrial { get; init; }
}

/// <summary>The changed model cannot be loaded, or fails to compute. The message says why, for people.</summary>
public sealed class BrokenModelException(string message) : Exception(message);

/// <summary>Asks a model the checks with and without a change. No user's request meets the change meanwhile. Safe for concurrent use.</summary>
public sealed class CheckRunner(
    ModelDirectory models, ExpertDirectory experts, PoolGovernance governance, TrialExperts trials, ICheckSource source, IMeshNode node,
    InferencePipeline pipeline, TimeProvider time, IOwnMachine? machine = null) : IDisposable
{
    private const int MaxShownText = 300;

    /// <summary>Two comparisons at once would take each other's memory and speed.</summary>
    private readonly SemaphoreSlim _turns = new(1);

    /// <param name="compare">Makes the run's comparisons.</param>
    /// <exception cref="ApiException">The mesh was halted, or the router is stopping.</exception>
    public async Task<CheckReport> RunAsync(Func<CheckRun, Task> compare, Action<string> onProgress, CancellationToken cancellationToken)
    {
        try
        {
            // An own machine's router has no governance to ask.
            var own = node.IsGoverned && machine is null ? await source.ReadAsync(cancellationToken) : [];
            var run = new CheckRun([BuiltInChecks.Set, .. own], onProgress, cancellationToken);
            await compare(run);
            return CheckReport.Of(run.Models, run.Notes);
        }
        catch (BrokenModelException fault)
        {
            return CheckReport.Without(CheckStatus.Broken, fault.Message);
        }
        catch (Exception fault) when (fault is ArtifactUnavailableException || (fault is ApiException api && !IsStop(api)))
        {
            return CheckReport.Without(CheckStatus.Unavailable, $"It could not be checked. {fault.Message}");
        }
    }

    /// <summary>The mesh's models as that side sees them.</summary>
    public ModelDirectory ModelsOf(Side side) => models.Under(governance.Fork(side.Configuration, side.Gates, side.OnTrial));

    /// <summary>Compares an expert with a copy that is loaded differently. Both answer alone, where a difference shows most.</summary>
    /// <param name="copy">From <see cref="TrialExperts.CopyOf"/>.</param>
    /// <exception cref="BrokenModelException">The copy was refused.</exception>
    public Task CompareAsync(CheckRun run, ExpertId expert, ExpertSpec copy) => trials.WithAsync(copy, async () =>
    {
        var (name, now) = (experts.NameOf(expert), governance.Decisions);
        var after = new Side(copy.Id.Value, now.Configuration, now.Gates) { OnTrial = copy.Id };
        try
        {
            if (experts.Find(copy.Id)?.Model?.EmbeddingsOnly == true && experts.Find(expert)?.Model?.EmbeddingsOnly != false)
            {
                using var lease = await ModelsOf(after).LeaseAsync(after.Model, new(ModelUse.Embed), run.Cancellation);
                await lease.LoadAsync(0, 0, run.Cancellation);
                run.Notes.Add($"'{name}' loads, but it only embeds.");
            }
            else
                await CompareAsync(run, name, new(expert.Value, now.Configuration, now.Gates), after);
        }
        catch (ApiException fault) when (!IsStop(fault) && trials.RefusalOf(copy.Id) is { } reason)
        {
            throw new BrokenModelException($"With the change, '{name}' cannot be loaded: {reason}");
        }
    }, run.OnProgress, run.Cancellation);

    /// <param name="name">What people call the model.</param>
    /// <exception cref="ApiException">It did not answer with the change.</exception>
    /// <exception cref="BrokenModelException">It fails to compute with the change.</exception>
    public async Task CompareAsync(CheckRun run, string name, Side before, Side after)
    {
        run.OnProgress("It waits for other checks.");
        await _turns.WaitAsync(run.Cancellation);
        try
        {
            var old = await TryAsync(before);
            var changed = await AskAsync(after, "with");
            // An outage that is over by now must not make every answer look like a gain.
            old ??= await TryAsync(before);
            if (changed.Fallback is { } fallback && fallback != old?.Fallback)
                throw ApiErrors.NoExperts($"'{fallback.Leader}' cannot answer now.");
            var result = ResultOf(name, run.Sets, old, changed);
            // While the usual model is away, nonsense would be no loss. Where there is none, nothing can get worse.
            var isMissed = old is null ? HasModel(before) : old.Fallback is not null && changed.Fallback is null;
            if (isMissed && !result.Scores[0].IsSound(result.Scores[0].After))
                throw ApiErrors.NoExperts($"'{old?.Fallback?.Leader ?? name}' cannot answer now, and few answers are right with the change.");
            if (old is null)
                run.Notes.Add($"'{name}' does not answer without the change.");
            run.Models.Add(result);
        }
        catch (ApiException fault) when (fault.IsModelFault)
        {
            throw new BrokenModelException($"With the change, '{name}' {NoExpertException.ModelFault}");
        }
        finally
        {
            _turns.Release();
        }

        async Task<Replies?> TryAsync(Side side)
        {
            try
            {
                return await AskAsync(side, "without");
            }
            catch (ApiException fault) when (!IsStop(fault))
            {
                return null;
            }
        }

        Task<Replies> AskAsync(Side side, string word)
        {
            var (total, done) = (run.Sets.Sum(set => set.Questions.Count), -1);
            Tell();
            return new Asker(pipeline, ModelsOf(side), side.Model, side.Experts, time).AskAsync(run.Sets, Tell, run.Cancellation);

            void Tell() => run.OnProgress($"'{name}' has answered {++done} of {total} checks {word} the change.");
        }
    }

    public void Dispose() => _turns.Dispose();

    private bool HasModel(Side side) => experts.Named(side.Model) is { } target && (target.Expert is { } expert
        ? trials.RefusalOf(expert.Id) is null
        : ModelsOf(side).Describe(target).Members.Count > 0);

    private static bool IsStop(ApiException fault) => fault.Code is ApiErrors.MeshHalted or ApiErrors.ShuttingDown;

    /// <param name="before">Null: it did not answer, so nothing was right.</param>
    private static ModelResult ResultOf(string name, IReadOnlyList<QuestionSet> sets, Replies? before, Replies after)
    {
        var (scores, worse) = (new List<CheckScore>(), new List<WorseAnswer>());
        foreach (var (s, set) in sets.Index())
        {
            var (old, changed) = (before?.Sets[s] ?? [], after.Sets[s]);
            var lost = Enumerable.Range(0, old.Length).Where(q => old[q].IsRight && !changed[q].IsRight).ToList();
            scores.Add(new(set.Name, changed.Length, old.Count(one => one.IsRight), changed.Count(one => one.IsRight), lost.Count));
            // Only the first few are shown, and members care most about their own.
            worse.InsertRange(0, lost.Select(q => new WorseAnswer(
                Cut(set.Questions[q].Question), [.. set.Questions[q].Parts.SelectMany(part => part.Accept).Take(8).Select(Cut)],
                Cut(old[q].Text), Cut(changed[q].Text))));
        }
        return new(name, scores, worse, before?.Speed, after.Speed);

        static string Cut(string text) => CheckReport.Cut(text.Trim(), MaxShownText);
    }
}
