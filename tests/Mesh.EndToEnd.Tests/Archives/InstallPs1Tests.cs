using System.Diagnostics;
using System.IO.Compression;
using System.Reflection;
using System.Reflection.Emit;
using Mesh.Platform.Processes;

namespace Mesh.EndToEnd.Tests.Archives;

/// <summary>With PowerShell for Linux.</summary>
public sealed class InstallPs1Tests : InstallerContract
{
    public InstallPs1Tests() => Commands.SkipWithout("pwsh");

    protected override string ArchiveName => "mesh-win-x64.zip";

    protected override string Command => Path.Combine(Target, "mesh.exe");

    protected override string UninstallOption => "-Uninstall";

    [SkippableFact, Trait("Suite", "Full")]
    public async Task It_names_the_visual_cpp_redistributable_only_where_it_is_missing()
    {
        var archive = await PublishAsync("echo 1");
        Assert.Contains("winget install Microsoft.VCRedist.2015+.x64", await InstallAsync(archive).SucceedsAsync());

        var system = Directory.CreateDirectory(Path.Combine(Scratch, "System32")).FullName;
        foreach (var library in ArchiveContentTests.VisualCpp)
            await File.WriteAllTextAsync(Path.Combine(system, library), "");
        Assert.DoesNotContain("Visual C++", await InstallAsync(archive).SucceedsAsync());
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task It_puts_back_the_version_that_a_killed_upgrade_had_moved_away()
    {
        await InstallAsync(await PublishAsync("echo 1")).SucceedsAsync();
        Directory.Move(Target, $"{Target}.replaced");

        await InstallAsync(await PublishAsync("exit 3")).FailsAsync("does not run here");
        Assert.Equal("1", await VersionAsync());
    }

    [SkippableFact, Trait("Suite", "Full")]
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

    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData("14.9", true), InlineData("14.38", true), InlineData("14.40", false)]
    public async Task It_names_a_visual_cpp_redistributable_that_is_too_old(string version, bool isOld)
    {
        var system = Directory.CreateDirectory(Path.Combine(Scratch, "System32")).FullName;
        foreach (var library in ArchiveContentTests.VisualCpp)
        {
            // On Linux, .NET reads the versions only of managed libraries.
            var standIn = new PersistedAssemblyBuilder(new AssemblyName("StandIn") { Version = new(version) }, typeof(object).Assembly);
            standIn.DefineDynamicModule("StandIn");
            standIn.SetCustomAttribute(new(typeof(AssemblyFileVersionAttribute).GetConstructors()[0], [version]));
            standIn.Save(Path.Combine(system, library));
        }
        var said = await InstallAsync(await PublishAsync("echo 1")).SucceedsAsync();
        Assert.Equal(isOld, said.Contains($"14.40 or newer, but this system has {version}. Run: winget"));
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task It_names_smart_app_control_only_where_that_is_on_or_has_blocked_the_program()
    {
        const string Cure = "turn Smart App Control off";
        const string Blocked = """
            function blocked { throw [Exception]::new('It failed to run.', [ComponentModel.Win32Exception]::new(4551)) }
            function Join-Path($folder, $name) { if ($name -eq 'mesh.exe') { 'blocked' } else { "$folder/$name" } }
            """;
        await InstallWithAsync(Blocked, "echo 1").FailsAsync(Cure);
        await InstallWithAsync(State(1), "exit 3").FailsAsync(Cure);
        Assert.Contains(Cure, await InstallWithAsync(State(1), "echo 1").SucceedsAsync());
        Assert.DoesNotContain(Cure, await InstallWithAsync(State(2), "echo 1").SucceedsAsync());

        static string State(int state) => $"function Get-ItemProperty {{ @{{ VerifiedAndReputablePolicyState = {state} }} }}";
    }

    protected override string[] Installer() =>
        ["env", $"SystemRoot={Scratch}", "POWERSHELL_TELEMETRY_OPTOUT=1", "pwsh", "-NoProfile", "-NonInteractive", "-File", "install.ps1", "-Folder", Target];

    protected override Task PackAsync(string folder, string archive) => ZipFile.CreateFromDirectoryAsync(folder, archive, CompressionLevel.Fastest, includeBaseDirectory: true);

    /// <param name="standIns">Functions that hide PowerShell's own commands.</param>
    private async Task<ChildResult> InstallWithAsync(string standIns, string program)
    {
        var wrapper = Path.Combine(Scratch, "wrapper.ps1");
        await File.WriteAllTextAsync(wrapper, $"{standIns}\n./install.ps1 @args\nexit $LASTEXITCODE");
        return await Commands.RunAsync([.. Installer().Select(word => word == "install.ps1" ? wrapper : word), await PublishAsync(program)]);
    }
}
