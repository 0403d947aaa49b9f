using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;

namespace Mesh.Joining.Local;

internal enum ModelOrigin
{
    /// <summary>By <c>mesh join --models</c>.</summary>
    Named,

    /// <summary>See <see cref="OwnModels"/>.</summary>
    Own,

    /// <summary>From the home.</summary>
    Fetched,
}

/// <param name="Spec">With the id that the runner and the local router know.</param>
/// <param name="Replica">Its name in the mesh. Null: it is not offered.</param>
internal sealed record MachineModel(ExpertSpec Spec, ModelOrigin Origin, ExpertId? Replica = null)
{
    /// <inheritdoc cref="ModelCard.OwnName"/>
    public string? OwnName { get; init; }

    /// <inheritdoc cref="Naming.Tuning"/>
    public ModelTuning? Tuning { get; init; }

    public bool IsServer => Spec.Source.Kind == SourceKind.Server;

    /// <summary>For a machine with several models.</summary>
    public static ExpertId ReplicaOf(string machine, ExpertId expert)
    {
        var name = $"{machine}.{expert}";
        return ExpertId.Parse(name.Length <= 64 ? name : name[..64].TrimEnd('.', '_', '-'));
    }
}
