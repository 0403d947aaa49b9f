using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;

namespace Mesh.Governance.Operations;

/// <summary>Operations on fleets. <see cref="ConfigurationCheck"/> checks their names and keys.</summary>
internal static class FleetChanges
{
    public static MeshConfiguration Apply(FleetOperation operation, MeshConfiguration before) => operation switch
    {
        AdmitFleet(var fleet) => before with { Fleets = [.. before.Fleets ?? [], fleet] },
        RevokeFleet(var name) => Changed(before, name, _ => null),
        AddFleetKey(var name, var key) => Changed(before, name, fleet => WithKey(fleet, key)),
        RemoveFleetKey(var name, var key) => Changed(before, name, fleet => WithoutKey(fleet, key)),
        SetFleetFormat(var name, var format) => Changed(before, name, fleet => WithFormat(fleet, format)),
        _ => throw new ArgumentException($"{operation.GetType().Name} is not an operation on fleets.", nameof(operation)),
    };

    /// <summary>What it does to replicas, in words.</summary>
    public static string ReachOf(FleetOperation operation) => operation switch
    {
        AdmitFleet(var fleet) => $"Whoever has the key of '{fleet.Name}' is trusted as a {fleet.Role.ToString().ToLowerInvariant()}, and sees prompts",
        RevokeFleet(var name) => $"All replicas of '{name}' stop serving at once",
        AddFleetKey(var name, _) => $"Whoever has either key is trusted as a replica of '{name}'",
        RemoveFleetKey(var name, _) => $"Replicas of '{name}' that still use this key stop serving at once",
        SetFleetFormat(var name, var format) => $"The entry of '{name}' notes format {format}",
        _ => throw new ArgumentException($"{operation.GetType().Name} is not an operation on fleets.", nameof(operation)),
    };

    /// <summary>Not a refusal: a fleet whose key got out must end, whatever that costs.</summary>
    public static string WarningOf(Change change) => HasRouter(change.Before) && !HasRouter(change.After)
        ? " No router remains, so the mesh answers nothing until another is admitted." : "";

    private static bool HasRouter(MeshConfiguration configuration) =>
        configuration.Nodes.Any(node => node.Kind == NodeKind.Router) || configuration.Fleets?.Any(fleet => fleet.Role == NodeKind.Router) == true;

    private static Fleet WithKey(Fleet fleet, string key)
    {
        Change.Require(!fleet.Keys.Contains(key), $"The fleet '{fleet.Name}' already has this key.");
        Change.Require(fleet.Keys.Count < Fleet.MaxKeys, $"The fleet '{fleet.Name}' already has {Fleet.MaxKeys} keys. Remove one first.");
        return fleet with { Keys = [.. fleet.Keys, key] };
    }

    private static Fleet WithoutKey(Fleet fleet, string key)
    {
        Change.Require(fleet.Keys.Contains(key), $"The fleet '{fleet.Name}' does not have this key.");
        Change.Require(fleet.Keys.Count > 1, $"This is the only key of '{fleet.Name}'. Add another first, or revoke the fleet.");
        return fleet with { Keys = [.. fleet.Keys.Where(other => other != key)] };
    }

    private static Fleet WithFormat(Fleet fleet, int format)
    {
        Change.Require(format > fleet.Format, $"The fleet '{fleet.Name}' has format {fleet.Format}. It can only be raised.");
        return fleet with { Format = format };
    }

    /// <param name="change">Null removes the fleet.</param>
    private static MeshConfiguration Changed(MeshConfiguration before, string name, Func<Fleet, Fleet?> change)
    {
        var changed = change(before.FindFleet(name) ?? throw new ActRefusedException(ActCode.Invalid, $"'{name}' is not a fleet of this mesh."));
        return before with { Fleets = [.. before.Fleets!.Select(fleet => fleet.Name == name ? changed : fleet).OfType<Fleet>()] };
    }
}
