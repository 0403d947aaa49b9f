using Mesh.Governance.Configurations;
using Mesh.Pools.Experts;

namespace Router.Api.Settings;

/// <summary>Reads the votes on models from a configuration.</summary>
internal static class ConfiguredVotes
{
    /// <param name="configuration">With its machines.</param>
    public static ModelVotes Of(MeshConfiguration configuration) => new()
    {
        Tunings = configuration.Tunings,
        Ensembles = configuration.EnsembleVoters,
        Joined = [.. configuration.Tunings.SelectMany(tuning => tuning.Machines ?? []).Where(name => configuration.FindMachine(name) is not null)],
    };
}
