namespace Mesh.Testing.Sidecars;

/// <summary>The real daprd, placement and scheduler. The benchmarks compile this file too.</summary>
public static class DaprPrograms
{
    private static readonly string[] Folders =
    [
        Path.Combine(Checkout.Root, "artifacts", "test-data", "bin"),
        Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".dapr", "bin"),
    ];

    /// <summary>That of tests/fetch, or else that of <c>dapr init --slim</c>.</summary>
    public static string Folder { get; } = Array.Find(Folders, IsWhole) ?? Folders[0];

    /// <summary>Why they cannot run here, or null.</summary>
    public static string? Missing { get; } = IsWhole(Folder) ? null : "tests/fetch has not got Dapr.";

    private static bool IsWhole(string folder) =>
        Array.TrueForAll(["daprd", "placement", "scheduler"], name => File.Exists(Path.Combine(folder, name)));
}
