using System.Runtime.InteropServices;

namespace Mesh.EndToEnd.Tests.Archives;

public sealed class InstallShTests : InstallerContract
{
    protected override string ArchiveName => $"mesh-linux-{RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant()}.tar.gz";

    protected override string Command => Path.Combine(Target, "bin", "mesh");

    protected override string UninstallOption => "--uninstall";

    protected override string[] Installer() => ["sh", "install.sh", "--prefix", Target];

    protected override Task PackAsync(string folder, string archive) => Commands.RunAsync("tar", "-czf", archive, "-C", Path.GetDirectoryName(folder)!, "mesh").SucceedsAsync();
}
