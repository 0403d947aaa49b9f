using System.Collections.Concurrent;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Archives;

/// <summary>The real archives. Each is made once in a run of tests, unless MESH_TEST_ARCHIVES names a folder that has them.</summary>
internal static class Archive
{
    private static readonly string? Given = Environment.GetEnvironmentVariable("MESH_TEST_ARCHIVES");
    private static readonly ConcurrentDictionary<string, Task> Made = [];

    public static string Folder { get; } = Path.GetFullPath(Given ?? "artifacts/archives", Checkout.Root);

    /// <returns>Its path.</returns>
    public static async Task<string> OfAsync(string platform)
    {
        Commands.SkipWithout("npm", "zip");
        if (Given is null)
            await Made.GetOrAdd(platform, _ => Commands.RunAsync(Path.Combine(Checkout.Root, "deploy", "archive"), platform).SucceedsAsync());
        return Path.Combine(Folder, $"mesh-{platform}.{(platform.StartsWith("win", StringComparison.Ordinal) ? "zip" : "tar.gz")}");
    }
}
