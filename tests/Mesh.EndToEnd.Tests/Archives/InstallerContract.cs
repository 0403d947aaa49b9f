using System.Net;
using System.Security.Cryptography;
using Mesh.Platform.Processes;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Mesh.EndToEnd.Tests.Archives;

/// <summary>What both installers do. Their archives here are small: the program is a script that prints its version.</summary>
public abstract class InstallerContract : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    protected string Target => Path.Combine(_folder.Path, "it's [my] folder", "mesh");

    protected string Scratch => _folder.Path;

    protected abstract string ArchiveName { get; }

    protected abstract string Command { get; }

    protected abstract string UninstallOption { get; }

    private string Release => Directory.CreateDirectory(Path.Combine(_folder.Path, "release")).FullName;

    private string ArchiveFile => Path.Combine(Release, ArchiveName);

    public void Dispose()
    {
        _folder.Dispose();
        GC.SuppressFinalize(this);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task It_installs_upgrades_and_uninstalls()
    {
        Assert.Contains("is not in PATH", await InstallAsync(await PublishAsync("echo 1")).SucceedsAsync());
        Assert.Equal("1", await VersionAsync());
        var files = Files().Length;

        await PublishAsync("echo 2");
        Assert.Contains($"Installed mesh 2 as {Command}.", await InstallAsync(Release).SucceedsAsync());
        Assert.Equal(("2", files), (await VersionAsync(), Files().Length));

        await InstallAsync(UninstallOption).SucceedsAsync();
        Assert.Empty(Files());
        await InstallAsync(UninstallOption).FailsAsync("is not installed");
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_failed_upgrade_leaves_the_earlier_version_whole()
    {
        await InstallAsync(await PublishAsync("echo 1")).SucceedsAsync();
        var before = Files();

        await InstallAsync(await PublishAsync("exit 3")).FailsAsync("does not run here");
        await File.AppendAllTextAsync(await PublishAsync("echo 2"), "damage");
        await InstallAsync(ArchiveFile).FailsAsync("SHA-256");
        File.Delete($"{ArchiveFile}.sha256");
        await InstallAsync(ArchiveFile).FailsAsync(".sha256 is missing");
        await InstallAsync(Path.Combine(Release, "mesh-osx-x64.tar.gz")).FailsAsync($"Use {ArchiveName}.");

        Assert.Equal(before, Files());
        Assert.Equal("1", await VersionAsync());
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_killed_upgrade_leaves_the_earlier_version_and_the_next_one_cleans_up()
    {
        await InstallAsync(await PublishAsync("echo 1")).SucceedsAsync();
        var files = Files().Length;

        // The trial start kills the installer, whose id the wrapper has noted.
        Assert.Equal(137, (await InstallAsync(await PublishAsync("kill -KILL $INSTALLER"))).ExitCode);
        Assert.Equal("1", await VersionAsync());

        await InstallAsync(await PublishAsync("echo 2")).SucceedsAsync();
        Assert.Equal(("2", files), (await VersionAsync(), Files().Length));
    }

    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData("releases/tag/v1", "releases/download/v1")]
    [InlineData("releases/latest", "releases/latest/download")]
    [InlineData("files/", "files")]
    public async Task It_downloads_from_the_address_of_a_release(string given, string served)
    {
        await PublishAsync("echo 1");
        var address = $"http://{IPAddress.Loopback}:{Ports.Free(1)[0]}";
        var builder = WebApplication.CreateSlimBuilder(["--urls", address]);
        builder.Logging.ClearProviders();
        await using var server = builder.Build();
        server.MapGet($"/{served}/{{name}}", (string name) => Results.File(Path.Combine(Release, name)));
        await server.StartAsync();

        await InstallAsync($"{address}/{given}").SucceedsAsync();
        Assert.Equal("1", await VersionAsync());
        Assert.Contains("Check the address.", (await InstallAsync($"{address}/elsewhere")).Error);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task It_leaves_another_program_of_that_name_alone()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Command)!);
        await File.WriteAllTextAsync(Command, "another program");

        await InstallAsync(await PublishAsync("echo 1")).FailsAsync("another folder");
        await InstallAsync(UninstallOption).FailsAsync("another folder");
        Assert.Equal("another program", await File.ReadAllTextAsync(Command));
    }

    /// <summary>The installer's command line, with the option for <see cref="Target"/>.</summary>
    protected abstract string[] Installer();

    /// <summary>Packs a folder named mesh.</summary>
    protected abstract Task PackAsync(string folder, string archive);

    protected Task<ChildResult> InstallAsync(string argument) => Commands.RunAsync(["sh", "-c", "INSTALLER=$$ exec \"$@\"", "sh", .. Installer(), argument]);

    protected Task<string> VersionAsync() => Commands.RunAsync(Command, "--version").SucceedsAsync();

    /// <returns>The archive.</returns>
    protected async Task<string> PublishAsync(string script)
    {
        Commands.SkipWithout("curl");
        var folder = Directory.CreateDirectory(Path.Combine(_folder.Path, "files", "mesh")).FullName;
        await Commands.RunAsync("chmod", "+x", _folder.Write($"files/mesh/{Path.GetFileName(Command)}", $"#!/bin/sh\n{script}\n")).SucceedsAsync();
        _folder.Write("files/mesh/mesh.deps.json", "{}");
        File.Delete(ArchiveFile);
        await PackAsync(folder, ArchiveFile);
        await File.WriteAllTextAsync($"{ArchiveFile}.sha256", $"{Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(ArchiveFile)))}  {ArchiveName}\n");
        return ArchiveFile;
    }

    private string[] Files() => [.. Directory.GetFiles(Path.GetDirectoryName(Target)!, "*", SearchOption.AllDirectories).Order()];
}
