using System.Text.RegularExpressions;
using CommunityToolkit.Aspire.Hosting.Dapr.Trial;
using Microsoft.Extensions.Configuration;

namespace CommunityToolkit.Aspire.Hosting.Dapr;

/// <summary>Which Dapr runs the sidecars: real daprd with placement and scheduler beside it, or the embedded one when <see cref="Folder"/> is null.</summary>
/// <remarks>Compiled into <c>mesh doctor</c> too, so it uses nothing of Aspire.</remarks>
internal sealed partial record DaprRuntime(string? Folder)
{
    public static readonly TimeSpan VersionTimeout = TimeSpan.FromSeconds(10);
    private static readonly string Suffix = OperatingSystem.IsWindows() ? ".exe" : "";
    public static readonly Version Oldest = new(1, 16);

    /// <summary>Null where daprd was not asked, or did not tell it.</summary>
    public Version? Version { get; private init; }

    /// <summary>Why a Dapr that was found is not used.</summary>
    public string? Notice { get; private init; }

    public bool IsForced { get; private init; }

    /// <summary><c>Mesh:Sidecar</c> (embedded or daprd) forces one.</summary>
    /// <param name="usual">The folders to search last; null: those of the PATH, and <c>~/.dapr/bin</c>.</param>
    /// <exception cref="UnusableDaprException">daprd is forced and absent, or the setting is neither.</exception>
    public static DaprRuntime Find(IConfiguration configuration, string? chosen, IEnumerable<string>? usual = null)
    {
        var forced = configuration["Mesh:Sidecar"];
        if (forced is not (null or "" or "embedded" or "daprd"))
            throw new UnusableDaprException($"Mesh__Sidecar is '{forced}'; it must be embedded or daprd.");
        if (forced == "embedded")
            return new((string?)null);
        var folders = NamedFolders(configuration, chosen).Concat(usual ?? UsualFolders()).ToArray();
        var found = folders.FirstOrDefault(folder => Names.All(name => Has(folder, name)));
        if (found is null && forced == "daprd")
            throw new UnusableDaprException(
                $"Mesh__Sidecar is daprd, but daprd, placement and scheduler are in none of: {string.Join(", ", folders)}. Set DAPRD to the path of daprd.");
        if (found is null && folders.FirstOrDefault(folder => Has(folder, "daprd")) is { } partial)
            return Embedded(partial, $"it lacks {string.Join(" and ", Names.Where(name => !Has(partial, name)))}, which 'dapr init' installs only with --slim");
        return new(found) { IsForced = forced == "daprd" };
    }

    /// <summary>Reads the version. A Dapr that nobody asked for must also pass the trial, or the embedded sidecar takes its place.</summary>
    public async Task<DaprRuntime> CheckAsync(Func<DaprRuntime, Task> trial, TimeProvider time)
    {
        if (Folder is null)
            return this;
        try
        {
            var known = this with { Version = await VersionAsync(time) };
            if (IsForced)
                return known;
            if (known.Version < Oldest)
                return Embedded(Folder, $"it has version {known.Version}, and the mesh needs {Oldest} or newer");
            await trial(known);
            return known;
        }
        catch (UnusableDaprException fault)
        {
            return IsForced ? this : Embedded(Folder, fault.Message);
        }
    }

    /// <exception cref="UnusableDaprException">daprd does not tell it.</exception>
    private async Task<Version> VersionAsync(TimeProvider time)
    {
        using var deadline = new CancellationTokenSource(VersionTimeout, time);
        await using var daprd = new TrialProcess(Program("daprd"), ["--version"], Folder!);
        try
        {
            var said = await daprd.OutputAsync(deadline.Token);
            return VersionLine().Match(said) is { Success: true } line
                ? Version.Parse(line.Groups[1].Value)
                : throw new UnusableDaprException($"daprd gives '{TrialProcess.Shown(said)}' as its version, which is not a version number");
        }
        catch (OperationCanceledException)
        {
            throw new UnusableDaprException($"daprd did not print its version within {VersionTimeout.TotalSeconds} s");
        }
    }

    private static DaprRuntime Embedded(string folder, string why) =>
        new((string?)null) { Notice = $"The Dapr in '{folder}' is not used: {why}. Using the embedded sidecar instead." };

    private static bool Has(string folder, string name) => File.Exists(Path.Combine(folder, name + Suffix));

    private static string[] Names => ["daprd", "placement", "scheduler"];

    public string Program(string name) => Path.Combine(Folder!, name + Suffix);

    private static IEnumerable<string> NamedFolders(IConfiguration configuration, string? chosen)
    {
        foreach (var path in new[] { chosen, configuration["DAPRD"] })
            if (!string.IsNullOrEmpty(path))
                yield return Directory.Exists(path) ? path : Path.GetDirectoryName(Path.GetFullPath(path))!;
    }

    private static IEnumerable<string> UsualFolders()
    {
        foreach (var folder in (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries))
            yield return folder;
        yield return Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".dapr", "bin");
    }

    [GeneratedRegex(@"^v?([0-9]{1,4}\.[0-9]{1,4}\.[0-9]{1,4})", RegexOptions.Multiline)]
    private static partial Regex VersionLine();
}
