namespace Mesh.Contracts.Requests;

/// <summary>What the readers of one request have done with its fields, by their paths.</summary>
public sealed class FieldUse
{
    /// <summary>Under the names that the readers know, which are in lower case.</summary>
    public HashSet<string> Read { get; } = [];

    /// <summary>A reader has found that these have no effect.</summary>
    public List<string> Ignored { get; } = [];
}
