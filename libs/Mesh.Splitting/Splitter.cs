using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Runner.Experts;
using Mesh.Splitting.Stages;

namespace Mesh.Splitting;

/// <inheritdoc cref="ISplitter"/>
internal sealed class Splitter(IStageHosts hosts, IExpertLoader loader, IMeshNode node, TimeProvider time, ILogger<Splitter> logger) : ISplitter
{
    private readonly HostSurvey _survey = new(hosts, time);

    public Task WaitForRoomAsync(CancellationToken cancellationToken) => _survey.WaitForChangeAsync(cancellationToken);

    public async Task CheckSizeAsync(ExpertSpec spec, long bytes, CancellationToken cancellationToken)
    {
        ChainPlanner.CheckAdapters(spec);
        var room = (await _survey.AskAsync(spec.Id, cancellationToken)).Select(found => found.Room.Bytes).OrderDescending().Take(Chain.MaxStages).Sum();
        if (bytes > room)
            throw ChainPlanner.Missing(bytes - room, _survey.FaultsOf(spec.Id));
    }

    public async Task<ModelCard> InspectAsync(ExpertSpec spec, CancellationToken cancellationToken) => (await PlannerOf(spec).PlanAsync(null, cancellationToken)).Card;

    public async Task<ISplitBackend> LoadAsync(HostedExpert expert, ExpertSpec spec)
    {
        var planner = PlannerOf(spec);
        var builder = new ChainBuilder(planner, _survey, node, time);
        try
        {
            return new SplitBackend(new(await builder.BuildAsync(null, OnProgress, expert.Stopping), builder, planner, _survey, node, time, logger), time);
        }
        catch
        {
            OnProgress(null, null);
            await builder.DisposeAsync();
            throw;
        }

        void OnProgress(ChainPlan? plan, Download? files)
        {
            (expert.PlannedChain, expert.Download) = (plan?.Described, files);
            if (files is null)
                expert.Fetched();
            else
                expert.Fetches(ChainPlan.Describe(files), (float)files.Done / files.Total);
        }
    }

    private ChainPlanner PlannerOf(ExpertSpec spec) => new(spec, loader.Options!.For(spec), _survey);
}
