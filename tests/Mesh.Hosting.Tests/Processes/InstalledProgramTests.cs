using Mesh.Hosting.Processes;
using Mesh.Testing;

namespace Mesh.Hosting.Tests.Processes;

public sealed class InstalledProgramTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("""SET "_prog=%dp0%\node.exe" & "%_prog%"  "%dp0%\real.js" %*""", "node.exe real.js")]
    [InlineData(""" "%~dp0\node.exe"  "%~dp0\bin\..\real.js" %*""", "node.exe real.js")]
    [InlineData(""" "%dp0%\real.exe"   %*""", "real.exe")]
    public void The_program_behind_a_shim_runs_without_a_shell(string shim, string expected) =>
        Assert.Equal(expected.Split(' ').Select(name => Path.Combine(_folder.Path, name)), Find(shim));

    [Fact]
    public void Another_batch_file_is_refused() => Assert.Throws<ToolException>(() => Find("call other %*"));

    private string[]? Find(string shim)
    {
        foreach (var name in (string[])["tool", "tool.cmd", "node.exe", "real.js", "real.exe"])
        {
            File.WriteAllText(Path.Combine(_folder.Path, name), shim);
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(Path.Combine(_folder.Path, name), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }
        return InstalledProgram.Find("tool", _folder.Path, isWindows: true);
    }
}
