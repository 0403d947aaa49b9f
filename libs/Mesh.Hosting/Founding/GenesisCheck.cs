using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Tiers;

namespace Mesh.Hosting.Founding;

/// <summary>Whether a new mesh could be governed.</summary>
public static class GenesisCheck
{
    /// <exception cref="ToolException">It could not. The message has a line for each fault.</exception>
    public static void Run(MeshConfiguration configuration)
    {
        string[] faults = [.. ConfigurationCheck.Faults(configuration), .. Gaps(configuration)];
        if (faults.Length > 0)
            throw ToolException.Usage(string.Join('\n', faults));
    }

    /// <summary>What would leave the mesh with nobody who could change or resume it.</summary>
    private static IEnumerable<string> Gaps(MeshConfiguration configuration)
    {
        if (configuration.Nodes.Count == 0)
            yield return "A mesh needs at least one node to witness its ledger.";
        foreach (var proposer in configuration.Members.Where(m => m.Has(Role.Deployer)))
            if (configuration.Members.Count(m => Approvals.MayVote(m, proposer.Name)) is var voters && voters < configuration.Policy.MinorApprovals)
                yield return $"Proposals by '{proposer.Name}' need {configuration.Policy.MinorApprovals} other approvers, but there are {voters}.";
        foreach (var gap in Governability.Gaps(configuration.Members))
            yield return gap;
    }
}
