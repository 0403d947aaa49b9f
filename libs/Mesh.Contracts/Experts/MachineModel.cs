namespace Mesh.Contracts.Experts;

/// <summary>In place of a model's path: the expert runs on a machine that joined, which knows where its model lies.</summary>
public static class MachineModel
{
    private const string Prefix = "machine:";

    public static string Of(string machine) => Prefix + machine;

    /// <summary>The machine's name; null: the path is one.</summary>
    public static string? MachineOf(string path) => path.StartsWith(Prefix, StringComparison.Ordinal) ? path[Prefix.Length..] : null;
}
