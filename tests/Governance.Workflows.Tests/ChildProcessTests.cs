using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Governance.Workflows.Tests;

public sealed class ChildProcessTests
{
    [SkippableFact]
    public async Task The_exit_code_comes_after_the_last_line()
    {
        Skip.If(OperatingSystem.IsWindows(), "Needs a shell.");
        await using var child = new ChildProcess("sh", ["-c", "(sleep 0.5; echo last) & exit 3"], Path.GetTempPath(), [], comesBack: false);
        await Eventually.HoldsAsync(() => child.ExitCode is not null);
        Assert.Equal((3, "last"), (child.ExitCode, Assert.Single(child.Lines)));
    }
}
