namespace Mesh.Contracts.Experts;

/// <summary>How long a text an ensemble takes. Members with a shorter context drop out of a longer text.</summary>
public static class ContextWindow
{
    /// <summary>The longest context of the members. What joined machines claim counts only where the mesh has no member of its own; 0 for no members.</summary>
    public static int Of(IEnumerable<ModelCard> members)
    {
        var (own, all) = (0, 0);
        foreach (var card in members)
        {
            all = Math.Max(all, card.ContextLength);
            if (!card.IsJoined)
                own = Math.Max(own, card.ContextLength);
        }
        return own > 0 ? own : all;
    }
}
