using System.Runtime.Versioning;
using Mesh.Hosting.Processes;
using Mesh.Hosting.Services;
using Mesh.Testing;

namespace Mesh.Hosting.Tests.Services;

[SupportedOSPlatform("linux")]
public sealed class RootProgramsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [SkippableFact]
    public async Task A_program_of_the_system_is_accepted()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "Only systemd runs the service as root.");
        await RootPrograms.EnsureProtectedAsync(["/bin/sh"], TimeProvider.System, default);
    }

    [SkippableTheory, InlineData("chown", "12345"), InlineData("chmod", "777")]
    public async Task A_program_below_a_folder_that_another_user_can_change_is_refused(string command, string value)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "Only systemd runs the service as root.");
        var program = Path.Combine(Directory.CreateDirectory(Path.Combine(_folder.Path, "tools")).FullName, "mesh");
        await File.WriteAllTextAsync(program, "");
        // Without root, chown fails, and the folder is a user's already.
        await SystemCommand.RunAsync([command, value, _folder.Path], TimeProvider.System, default);
        var refused = await Assert.ThrowsAsync<ToolException>(() => RootPrograms.EnsureProtectedAsync([program], TimeProvider.System, default));
        Assert.Contains("without sudo", refused.Message);
    }
}
