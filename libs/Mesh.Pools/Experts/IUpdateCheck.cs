using Mesh.Contracts.Experts;

namespace Mesh.Pools.Experts;

public enum UpdateVerdict
{
    Accepted,

    /// <summary>It gives worse answers, or could not be asked. Its download is kept for another pull.</summary>
    Refused,

    /// <summary>It cannot be loaded, or fails to compute.</summary>
    Broken,
}

/// <summary>Tries a model's new version before that replaces the old one.</summary>
public interface IUpdateCheck
{
    /// <param name="version">See <see cref="ExpertSpec.StagedVersion"/>.</param>
    /// <param name="acceptsLoss">It is refused only if it is broken.</param>
    /// <returns>With the verdict, its reason for people.</returns>
    /// <exception cref="Contracts.Requests.ApiException">The mesh was halted, or the router is stopping.</exception>
    Task<(UpdateVerdict Verdict, string Summary)> CheckAsync(ExpertId expert, string version, bool acceptsLoss, CancellationToken cancellationToken);
}
