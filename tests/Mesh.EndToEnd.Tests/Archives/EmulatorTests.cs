using System.IO.Compression;
using System.Security.Cryptography;
using Mesh.Governance.Http.Certificates;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Archives;

[Trait("Suite", "Full")]
public sealed class EmulatorTests
{
    private const string Wine = "LANG=C.UTF-8 WINEDEBUG=-all /usr/lib/wine/wine64 /opt/mesh/mesh.exe";

    [SkippableFact]
    public async Task The_archive_for_linux_on_arm_runs_under_qemu()
    {
        await Archive.OfAsync("linux-arm64");
        var qemu = Path.Combine(await Container.RootAsync("emulators"), "usr", "bin", "qemu-aarch64");
        // With users of its own, the container has its own table of emulators (Linux 6.7). So the machine's stays as it is.
        await using var arm = await Container.StartAsync("arm64", ["--uidmap=0:0:65536", "--gidmap=0:0:65536", "--cap-add=SYS_ADMIN", "-v", $"{qemu}:/qemu:ro"], "/qemu");
        await arm.AsRootAsync("/qemu", "/bin/mount", "-t", "binfmt_misc", "none", "/usr/src");
        await arm.AsRootAsync("/qemu", "/bin/bash", "-c", @"echo ':arm64:M:18:\xb7\x00::/qemu:F' >/usr/src/register");
        await arm.RunAsync("sh /release/install.sh").SucceedsAsync();
        // Without this protection of its code, .NET starts faster under an emulator.
        var mesh = new InstalledMesh(arm, "DOTNET_EnableWriteXorExecute=0 mesh");

        Assert.Contains("linux-arm64", await mesh.RunAsync("doctor").SucceedsAsync());
        await mesh.StartSlowlyAsync("serve /model.gguf");
        await mesh.AnswersAsync();
        await mesh.VoteAsync();
        await mesh.HaltSlowlyAsync();
        await mesh.StopAsync();
    }

    /// <summary>A whole join cannot run there: Wine 10 can neither create nor import an ECDSA key.</summary>
    [SkippableFact]
    public async Task The_archive_for_windows_checks_a_certificate_and_finds_a_mesh_under_wine()
    {
        using var folder = new TemporaryFolder();
        await ZipFile.ExtractToDirectoryAsync(await Archive.OfAsync("win-x64"), folder.Path);
        using var authority = MeshAuthority.Open(Path.Combine(folder.Path, "authority.pem"), "lab", TimeProvider.System);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var certificate = authority.Issue(new("lab", "worker-1", IsMachine: false, new('a', 64)), key.ExportSubjectPublicKeyInfo());
        await using var windows = await Container.StartAsync(
            "emulators", ["-v", $"{folder.Path}/mesh:/opt/mesh:ro", "-v", $"{typeof(StartupHook).Assembly.Location}:/hook.dll:ro"]);
        var hook = $"DOTNET_STARTUP_HOOKS=Z:/hook.dll {StartupHook.Variable}={Convert.ToHexString(certificate)}";

        var said = await new InstalledMesh(windows, $"{hook} {Wine}").RunAsync("--version").SucceedsAsync();
        Assert.Contains($"lab {authority.Fingerprint} 127.0.0.1:8443", said);
    }

    [SkippableFact]
    public async Task The_archive_for_windows_runs_under_wine()
    {
        using var folder = new TemporaryFolder();
        await ZipFile.ExtractToDirectoryAsync(await Archive.OfAsync("win-x64"), folder.Path);
        await using var windows = await Container.StartAsync("emulators", ["-v", $"{folder.Path}/mesh:/opt/mesh:ro"]);
        var mesh = new InstalledMesh(windows, Wine);

        Assert.Contains("win-x64", await mesh.RunAsync("doctor").SucceedsAsync());
        Assert.Contains("needs the Microsoft Visual C++ Redistributable", (await windows.RunAsync($"WINEDLLOVERRIDES=vcruntime140=d {Wine} serve")).Error);
        Assert.Contains("größer✓", (await mesh.RunAsync("größer✓")).Error);
        await mesh.StartAsync("serve Z:/model.gguf");
        await mesh.AnswersAsync();
        await mesh.VoteAsync();
        await mesh.StopAsync();
        await mesh.AnswersAsync("Z:/model.gguf");
        await mesh.HaltSlowlyAsync();
        await mesh.StopAsync();
    }
}
