using Mesh.Hosting.Processes;

namespace Mesh.Hosting.Tests.Processes;

public sealed class ForegroundTests
{
    [Fact]
    public void A_child_gives_its_exit_code() =>
        Assert.Equal(7, OperatingSystem.IsWindows() ? Foreground.RunAsChild("cmd", ["/c", "exit", "7"]) : Foreground.RunAsChild("/bin/sh", ["-c", "exit 7"]));

    [Fact]
    public void A_program_that_is_missing_is_named() =>
        Assert.StartsWith("Cannot start no-such-program:", Assert.Throws<ToolException>(() => Foreground.RunAsChild("no-such-program", [])).Message);
}
