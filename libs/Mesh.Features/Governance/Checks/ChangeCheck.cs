using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Gating;
using Mesh.Features.Governance.Routing;
using Mesh.Governance.Checks;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Pools;
using Mesh.Pools.Experts;

namespace Mesh.Features.Governance.Checks;

/// <summary>Finds the models whose answers a proposal changes, and has each compared.</summary>
public sealed class ChangeCheck(
    CheckRunner runner, TrialExperts trials, ExpertDirectory experts, ModelDirectory models, PoolGovernance governance, GateArtifacts gates)
{
    /// <inheritdoc cref="CheckRunner.RunAsync"/>
    public Task<CheckReport> RunAsync(Change change, Action<string> onProgress, CancellationToken cancellationToken) =>
        runner.RunAsync(run => CompareAsync(run, change), onProgress, cancellationToken);

    /// <returns>Null, or why no second copy of the expert can run.</returns>
    public string? WhyNoCopy(ExpertId id) => experts.UntunedSpecOf(id) switch
    {
        null => $"The mesh has no model '{id}'.",
        { Source.RunsOnWorker: false } => $"'{experts.NameOf(id)}' is not checked, because the workers do not have its files.",
        _ when experts.Now.Find(new(id)) is { Card.IsSplit: true } or { Spec.Stages: > 1 } or { Status.MissingBytes: > 0 } =>
            $"'{experts.NameOf(id)}' is not checked, because it is split over several machines.",
        _ => null,
    };

    private async Task CompareAsync(CheckRun run, Change change)
    {
        // Until then, a model that is there would seem to be missing.
        if (!experts.IsComplete || experts.IsStarting)
            throw ApiErrors.NoExperts("The router is still starting.");
        var (before, after) = (await SideOfAsync(change.Before, run), await SideOfAsync(change.After, run));
        switch (change.Operation)
        {
            case TuneModels:
                foreach (var tuning in CheckRules.Reloaded(change))
                    if (WhyNoCopy(tuning.Expert) is { } reason)
                        run.Notes.Add(reason);
                    else
                        await runner.CompareAsync(run, tuning.Expert, TrialExperts.CopyOf(experts.UntunedSpecOf(tuning.Expert)!, tuning));
                break;
            case AdmitExpert { Spec: var spec }:
                await AdmitAsync(run, spec, before, after);
                break;
            case ReleaseExpert { Expert: var expert }:
                await CompareMixturesAsync(run, experts.ExpertOf(expert), before, after);
                break;
            case SetVoters { Ensemble: { } name } when experts.Named(name)?.Ensemble is null:
                run.Notes.Add($"The mesh has no ensemble '{name}'.");
                break;
            case SetVoters { Ensemble: var ensemble, Experts: var voters }:
                RequireOne(run, voters, runner.ModelsOf(after));
                var model = ensemble ?? ModelDirectory.Mixture;
                await runner.CompareAsync(run, model, before with { Model = model }, after with { Model = model });
                break;
            case PoolOperation { Pool: { } family } when family != models.Default.Family:
                await ComparePoolAsync(run, family, before, after);
                break;
            default:
                await runner.CompareAsync(run, ModelDirectory.Mixture, before, after);
                break;
        }
    }

    /// <summary>Others answer for voters that are away, so those would pass without a question.</summary>
    private static void RequireOne(CheckRun run, IReadOnlyList<ExpertId> voters, ModelDirectory proposed)
    {
        var away = voters.Except(proposed.List(withUnlisted: true).Select(model => model.Expert?.Id).OfType<ExpertId>()).ToList();
        if (away.Count > 0 && away.Count == voters.Count)
            throw ApiErrors.NoExperts($"'{away[0]}' cannot answer now.");
        run.Notes.AddRange(away.Select(voter => $"'{voter}' cannot answer now, so it is not checked."));
    }

    private async Task ComparePoolAsync(CheckRun run, string family, Side before, Side after)
    {
        if (models.Pools.FirstOrDefault(pool => pool.Family == family) is { } found && governance.SampleOf(found) is [_, ..] sample)
            await runner.CompareAsync(run, string.Join('+', sample), before with { Experts = sample }, after with { Experts = sample });
        else
            run.Notes.Add($"No model of the pool {PoolSettings.Short(family)} can answer.");
    }

    /// <summary>A new expert that is refused is left to the canary, which loads it too and says why.</summary>
    private async Task AdmitAsync(CheckRun run, ExpertSpec spec, Side before, Side after)
    {
        var tuning = after.Configuration!.Tunings.FirstOrDefault(voted => voted.Expert == spec.Id);
        if (!spec.Source.RunsOnWorker)
            run.Notes.Add($"'{spec.Id}' is another server, whose models join no mixture.");
        else if (experts.Find(spec.Id) is null || experts.IsOnTrial(spec.Id))
            await trials.WithAsync(spec, async () =>
            {
                if (trials.RefusalOf(spec.Id) is not null)
                    run.Notes.Add($"'{spec.Id}' was refused.");
                else if (TakesOver(spec.Id))
                    await runner.CompareAsync(run, ModelDirectory.Mixture, before, after with { Model = spec.Id.Value, OnTrial = spec.Id });
                else
                    await CompareMixturesAsync(run, spec.Id, before, after with { OnTrial = spec.Id });
            }, run.OnProgress, run.Cancellation);
        else if (spec.Stages > 1 || experts.Now.Find(new(spec.Id)) is { Card.IsSplit: true })
            run.Notes.Add($"'{spec.Id}' is not checked, because it is split over several machines.");
        else
            await runner.CompareAsync(run, spec.Id, TrialExperts.CopyOf(spec, tuning));
    }

    /// <summary>The workers' first model that writes sets the family of the default ensemble, in place of servers and joined machines.</summary>
    private bool TakesOver(ExpertId expert) => experts.Find(expert) is { Model.EmbeddingsOnly: false } && models.PoolOf(expert) != models.Default
        && !experts.Now.Own.Any(row => row is { Source.RunsOnWorker: true, Card.EmbeddingsOnly: false } && !experts.IsOnTrial(row.Id.Name));

    /// <summary>Each ensemble that the expert is a member of with the change.</summary>
    private async Task CompareMixturesAsync(CheckRun run, ExpertId expert, Side before, Side after)
    {
        var mixtures = runner.ModelsOf(after).List().Where(model => model.Expert is null && model.Members.Any(member => member.Id == expert)).ToList();
        if (mixtures.Count == 0)
            run.Notes.Add($"'{expert}' is in no mixture.");
        foreach (var name in mixtures.Select(model => model.Name).Distinct())
            await runner.CompareAsync(run, name, before with { Model = name }, after with { Model = name });
    }

    /// <summary>A gate that is missing or invalid is left to the canary, which cannot pass without it.</summary>
    private async Task<Side> SideOfAsync(MeshConfiguration configuration, CheckRun run)
    {
        var here = new Dictionary<string, GateModel>(governance.Decisions.Gates);
        foreach (var hash in configuration.Gates().Where(hash => !here.ContainsKey(hash)))
            try
            {
                here[hash] = await gates.EnsureAsync(hash, run.Cancellation);
            }
            catch (Exception fault) when (fault is InvalidDataException or ArtifactUnavailableException { IsMissing: true })
            {
                run.Notes.Add($"The gate {hash[..12]} cannot be used. {fault.Message}");
            }
        return new(ModelDirectory.Mixture, configuration, here);
    }
}
