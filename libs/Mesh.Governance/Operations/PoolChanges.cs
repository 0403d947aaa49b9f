using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;

namespace Mesh.Governance.Operations;

/// <summary>Operations that name a pool. They follow the rules of the default one.</summary>
internal static class PoolChanges
{
    /// <param name="apply">Applies an operation that names no pool.</param>
    public static MeshConfiguration Apply(PoolOperation operation, MeshConfiguration before, Func<Operation, MeshConfiguration, MeshConfiguration> apply)
    {
        var family = operation.Pool!;
        Change.Require(SignedAct.IsHash(family), ConfigurationCheck.PoolRule);
        var after = apply(operation with { Pool = null }, before.For(family, isDefault: false));
        var pools = (before.Pools?.ToArray() ?? []).Where(pool => pool.Key != family).Append(new(family, PoolSettings.Of(after.Routing)));
        return before with
        {
            // Settings that say nothing are left out, so that one configuration has one form.
            Pools = pools.Where(pool => pool.Value != new PoolSettings()).OrderBy(pool => pool.Key, StringComparer.Ordinal).ToDictionary() is { Count: > 0 } kept ? kept : null,
            Canary = before.Canary?.Pool?.Family == family ? before.Canary with { Pool = new(family, PoolSettings.Of(after.Canary!.Routing)) } : before.Canary,
        };
    }

    /// <summary>The canary that tries a change.</summary>
    public static CanarySettings CanaryOf(Change change, string proposal) => new(change.Before.Policy.CanaryShare, proposal, change.After.Routing)
    {
        Pool = change.Operation is PoolOperation { Pool: { } family } ? new(family, change.After.Pools?.GetValueOrDefault(family) ?? new()) : null,
    };
}
