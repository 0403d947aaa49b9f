namespace Mesh.Contracts.Experts;

/// <summary>An expert that lacks a file on the mesh's workers.</summary>
/// <param name="Digest">The <see cref="ModelCard.Digest"/> that a worker computed while it had the files.</param>
public sealed record LostModel(ExpertSpec Spec, string Digest)
{
    /// <summary>Whether a worker refuses an expert because a file is not there. A refusal has no code.</summary>
    public static bool IsReason(string? refusal) =>
        refusal is not null && refusal.StartsWith("The file '", StringComparison.Ordinal) && refusal.EndsWith("' does not exist.", StringComparison.Ordinal);
}
