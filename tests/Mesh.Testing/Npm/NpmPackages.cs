using System.ComponentModel;
using System.Security.Cryptography;
using System.Text;

namespace Mesh.Testing.Npm;

/// <summary>The packages that a package.json pins, in a cache of this machine.</summary>
/// <param name="Folder">Scripts below it find the packages.</param>
public sealed record NpmPackages(string Folder)
{
    /// <summary>The program that runs them.</summary>
    public const string Node = "node";

    private const int OldestNode = 26;
    private static readonly string Npm = OperatingSystem.IsWindows() ? "npm.cmd" : "npm";

    /// <summary>With an empty cache, a busy machine needs minutes to unpack the packages.</summary>
    private static readonly TimeSpan InstallLimit = TimeSpan.FromMinutes(15);

    /// <param name="wanted">The package.json.</param>
    /// <returns>The packages, or why they cannot be had here.</returns>
    public static async Task<(NpmPackages? Packages, string? Missing)> FindAsync(string wanted)
    {
        if (!await HasNodeAsync())
            return (null, $"Node.js {OldestNode} or later is not installed here.");
        var name = "clients-" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(wanted)))[..12];
        var data = Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.Create);
        var cache = Path.Combine(data, "mesh-tests", name);
        return !Directory.Exists(cache) && await InstallAsync(cache, wanted) is { } reason ? (null, reason) : (new(cache), null);
    }

    private static async Task<bool> HasNodeAsync()
    {
        try
        {
            var (_, version) = await Programs.RunAsync(Node, ["--version"], AppContext.BaseDirectory);
            return Version.TryParse(version.Trim().TrimStart('v'), out var found) && found.Major >= OldestNode;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }

    private static async Task<string?> InstallAsync(string cache, string wanted)
    {
        // Made beside and moved, so that a run that is cut short leaves nothing half done.
        var fresh = Directory.CreateDirectory($"{cache}-{Guid.NewGuid():n}").FullName;
        try
        {
            await File.WriteAllTextAsync(Path.Combine(fresh, "package.json"), wanted);
            var (code, output) = await Programs.RunAsync(
                InstallLimit, Npm, ["install", "--no-audit", "--no-fund", "--ignore-scripts", "--loglevel=error", "--fetch-retries=1"], fresh);
            if (code != 0)
                return $"npm could not install the packages: {output}";
            if (!Directory.Exists(cache))
                Directory.Move(fresh, cache);
            return null;
        }
        catch (Win32Exception)
        {
            return "npm is not installed here.";
        }
        catch (IOException) when (Directory.Exists(cache))
        {
            return null;   // another run was first
        }
        finally
        {
            if (Directory.Exists(fresh))
                Directory.Delete(fresh, recursive: true);
        }
    }
}
