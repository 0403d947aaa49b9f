using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Ledger.Leases;
using Mesh.Pools.Experts;

namespace Mesh.Workers;

/// <summary>A model that comes or goes in a folder is held to the rules of <c>POST /mesh/experts</c>. For one caller at a time.</summary>
public sealed partial class CatalogueRules(ExpertDirectory experts, IMeshNode node, ILogger<CatalogueRules> log)
{
    private HashSet<ExpertSpec> _announced = [];

    /// <summary>A change waits while the mesh is halted or has no lease. Where experts are added by vote, the list stays as it was at the start.</summary>
    /// <param name="found">What <c>Mesh:Models</c> names now.</param>
    /// <param name="isStart">It is what the workers were started with, which needs no vote.</param>
    public async Task ApplyAsync(Catalogue found, bool isStart, CancellationToken cancellationToken)
    {
        for (var revision = node.Revision; !isStart && !node.MayChange;)
            if (node.Lease == LeaseState.Asleep)
                await node.WaitForLeaseAsync(cancellationToken);
            else
                revision = await node.WaitForChangeAsync(revision, cancellationToken);
        if (isStart || node is not { IsGoverned: true, Configuration.Policy.GovernedRegistration: true })
        {
            await experts.SetCatalogueAsync(found, cancellationToken);
            return;
        }
        var known = experts.Catalogue!;
        var waiting = found.Experts.Except(known.Experts).Where(spec => experts.SpecOf(spec.Id)?.ModelPath != spec.ModelPath).ToHashSet();
        foreach (var spec in waiting.Except(_announced))
            LogNeedsVote(spec.Id, spec.ModelPath);
        _announced = waiting;
        await experts.SetCatalogueAsync(known with { Stamps = found.Stamps }, cancellationToken);
    }

    [LoggerMessage(LogLevel.Warning, "Found a new model, but this mesh adds experts by vote. To propose it: mesh propose admit-expert {Expert} --model \"{Path}\"")]
    private partial void LogNeedsVote(ExpertId expert, string path);
}
