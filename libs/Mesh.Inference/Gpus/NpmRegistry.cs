using System.Diagnostics;
using System.Text.RegularExpressions;
using Mesh.Platform.Processes;

namespace Mesh.Inference.Gpus;

/// <summary>The registry that npm would use. npm need not be installed. An archive also knows the one that it was built with.</summary>
internal static partial class NpmRegistry
{
    private const int MaxFileBytes = 1 << 20;
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(30), PackTimeout = TimeSpan.FromMinutes(30);

    /// <param name="named">The value of npm_config_registry.</param>
    /// <param name="work">Where npm runs.</param>
    /// <returns>Null: npm is not installed, and nothing names a registry.</returns>
    /// <exception cref="IOException">The variable holds no address.</exception>
    public static async Task<Uri?> FindAsync(string? named, string work, TimeProvider time, CancellationToken cancellationToken) => named is not null
        ? AddressOf(named) ?? throw new IOException("npm_config_registry is no http or https address.")
        : AddressOf(await RunAsync(Npm(work, "config", "get", "registry"), AskTimeout, time, cancellationToken))
            ?? In(Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify), ".npmrc"))
            ?? In(Path.Combine(AppContext.BaseDirectory, "npmrc"));

    /// <summary>The one that an .npmrc names; null where it names none.</summary>
    public static Uri? In(string npmrc) => new FileInfo(npmrc) is { Exists: true, Length: <= MaxFileBytes }
        ? AddressOf(RegistryLine().Matches(File.ReadAllText(npmrc)).LastOrDefault()?.Groups["address"].Value)
        : null;

    /// <summary>Has npm download a package to its <see cref="NpmPackage.Archive"/> in <paramref name="work"/>. It may know a login for the registry.</summary>
    /// <returns>False: npm is not installed, or failed.</returns>
    public static async Task<bool> PackAsync(NpmPackage package, Uri registry, string work, TimeProvider time, CancellationToken cancellationToken)
    {
        var npm = Npm(work, "pack", $"{NpmPackage.Scope}/{package.Name}@{package.Version}", "--ignore-scripts", "--loglevel=error");
        npm.Environment["npm_config_registry"] = registry.AbsoluteUri;
        return await RunAsync(npm, PackTimeout, time, cancellationToken) is not null;
    }

    private static ProcessStartInfo Npm(string work, params string[] arguments) =>
        OperatingSystem.IsWindows() ? new("cmd.exe", ["/d", "/c", "npm", .. arguments]) { WorkingDirectory = work } : new("npm", arguments) { WorkingDirectory = work };

    /// <returns>What it printed; null if it failed.</returns>
    private static async Task<string?> RunAsync(ProcessStartInfo npm, TimeSpan deadline, TimeProvider time, CancellationToken cancellationToken)
    {
        try
        {
            return await ChildRun.RunAsync(npm, deadline, time, cancellationToken) is { ExitCode: 0 } result ? result.Output : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static Uri? AddressOf(string? text) => Uri.TryCreate(text, UriKind.Absolute, out var address) && address.Scheme is "http" or "https" ? address : null;

    [GeneratedRegex("""^[ \t]*registry[ \t]*=[ \t"']*(?<address>[^\s"']+)""", RegexOptions.Multiline)]
    private static partial Regex RegistryLine();
}
