using System.Text.Json;
using Mesh.Testing.Npm;

namespace Router.Api.Tests.Clients;

/// <summary>The scripts beside this file, which use clients from npm.</summary>
internal static class NpmScript
{
    private static readonly string Scripts = Path.Combine(AppContext.BaseDirectory, "Clients");

    /// <returns>The packages, or why they cannot be had here.</returns>
    public static async Task<(NpmPackages? Packages, string? Missing)> FindPackagesAsync() => await NpmPackages.FindAsync(await File.ReadAllTextAsync(Path.Combine(Scripts, "package.json")));

    /// <returns>Each check and what went wrong with it, if anything; all that the script wrote.</returns>
    public static async Task<(Dictionary<string, string?> Results, string Output)> RunAsync(NpmPackages packages, string script, params (string, string)[] environment)
    {
        // In a folder of its own: another checkout's scripts may run beside it.
        var folder = Directory.CreateDirectory(Path.Combine(packages.Folder, Guid.NewGuid().ToString("n"))).FullName;
        try
        {
            foreach (var name in (string[])[script, "checks.mjs"])
                File.Copy(Path.Combine(Scripts, name), Path.Combine(folder, name));
            var (_, output) = await Programs.RunAsync(NpmPackages.Node, [script], folder, environment);
            var results = output.Split('\n').Where(line => line.StartsWith("{\"name\"", StringComparison.Ordinal)).Select(line => JsonDocument.Parse(line).RootElement)
                .ToDictionary(result => result.GetProperty("name").GetString()!, result => result.GetProperty("error").GetString());
            return (results, output);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
