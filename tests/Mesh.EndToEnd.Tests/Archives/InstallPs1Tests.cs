using System.Diagnostics;
using System.IO.Compression;

namespace Mesh.EndToEnd.Tests.Archives;

/// <summary>With PowerShell for Linux.</summary>
public sealed class InstallPs1Tests : InstallerContract
{
    public InstallPs1Tests() => Commands.SkipWithout("pwsh");

    protected override string ArchiveName => "mesh-win-x64.zip";

    protected override string Command => Path.Combine(Target, "mesh.exe");

    protected override string UninstallOption => "-Uninstall";

    [SkippableFact, Trait("Tier", "Full")]
    public async Task It_names_the_visual_cpp_redistributable_only_where_it_is_missing()
    {
        var archive = await PublishAsync("echo 1");
        Assert.Contains("winget install Microsoft.VCRedist.2015+.x64", await InstallAsync(archive).SucceedsAsync());

        var system = Directory.CreateDirectory(Path.Combine(Scratch, "System32")).FullName;
        foreach (var library in ArchiveContentTests.VisualCpp)
            await File.WriteAllTextAsync(Path.Combine(system, library), "");
        Assert.DoesNotContain("Visual C++", await InstallAsync(archive).SucceedsAsync());
    }

    [SkippableFact, Trait("Tier", "Full")]
    public async Task It_puts_back_the_version_that_a_killed_upgrade_had_moved_away()
    {
        await InstallAsync(await PublishAsync("echo 1")).SucceedsAsync();
        Directory.Move(Target, $"{Target}.replaced");

        await InstallAsync(await PublishAsync("exit 3")).FailsAsync("does not run here");
        Assert.Equal("1", await VersionAsync());
    }

    [SkippableFact, Trait("Tier", "Full")]
    public async Task It_changes_nothing_while_a_mesh_runs()
    {
        await InstallAsync(await PublishAsync("echo 1")).SucceedsAsync();
        var program = Path.Combine(Target, "sleep");
        await Commands.RunAsync("cp", "/bin/sleep", program).SucceedsAsync();
        using var running = Process.Start(program, "600");
        try
        {
            await InstallAsync(await PublishAsync("echo 2")).FailsAsync("A mesh is running.");
            await InstallAsync(UninstallOption).FailsAsync("A mesh is running.");
            Assert.Equal("1", await VersionAsync());
        }
        finally
        {
            running.Kill();
        }
    }

    protected override string[] Installer() =>
        ["env", $"SystemRoot={Scratch}", "POWERSHELL_TELEMETRY_OPTOUT=1", "pwsh", "-NoProfile", "-NonInteractive", "-File", "install.ps1", "-Folder", Target];

    protected override Task PackAsync(string folder, string archive) => ZipFile.CreateFromDirectoryAsync(folder, archive, CompressionLevel.Fastest, includeBaseDirectory: true);
}
