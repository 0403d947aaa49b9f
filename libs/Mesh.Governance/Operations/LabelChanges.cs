using Mesh.Governance.Configurations;

namespace Mesh.Governance.Operations;

/// <summary>Operations on single values.</summary>
internal static class LabelChanges
{
    private const int MostWhy = 2000;

    /// <summary>
    /// The same value and purpose again is another end for it. There is no clock here, so what ended stays until there is no room: then whichever ends first goes.
    /// </summary>
    public static MeshConfiguration Apply(PromoteValue operation, MeshConfiguration before)
    {
        var (hash, purpose, until, why) = operation;
        Change.Require(why.Length is > 0 and <= MostWhy, $"The reason for promoting a value must have 1 to {MostWhy} characters.");
        Change.Require(until > 1, "A promotion's expiry must be in the future.");
        return before.With(new Promotion(hash, purpose, until));
    }

    /// <summary>Whom an operation is about, in words; null: it is none on values.</summary>
    public static string? ReachOf(Operation operation) => operation is PromoteValue promotion ? $"Requests for the purpose '{promotion.Purpose}' that contain this value" : null;
}
