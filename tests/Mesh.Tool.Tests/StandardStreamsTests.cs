using Mesh.Testing.Npm;

namespace Mesh.Tool.Tests;

public sealed class StandardStreamsTests
{
    [SkippableTheory]
    [InlineData("nonsense 2>&-", ExitCode.Usage, "")]
    [InlineData("nonsense 2>/dev/full", ExitCode.Usage, "")]
    [InlineData("nonsense >&- 2>&-", ExitCode.Usage, "")]
    [InlineData("--help >/dev/full", ExitCode.Refused, "Cannot write to standard output")]
    [InlineData("--help >&-", ExitCode.Refused, "It is closed")]
    [InlineData("serve --nonsense 2>/dev/full", ExitCode.Refused, "")]
    public async Task A_closed_or_full_stream_ends_in_an_ordinary_exit_code(string line, int code, string said)
    {
        var ran = await RunAsync(line);
        Assert.Equal(code, ran.Code);
        Assert.Contains(said, ran.Output);
    }

    /// <summary>With a closed input, .NET itself does not start.</summary>
    [SkippableFact]
    public async Task Input_that_cannot_be_read_is_empty() =>
        Assert.Equal(await RunAsync("remember import - </dev/null"), await RunAsync("remember import - 0>/dev/null"));

    private static Task<(int Code, string Output)> RunAsync(string line)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "It needs Linux.");
        return Programs.RunAsync("/bin/sh", ["-c", $"exec dotnet mesh.dll {line}"], AppContext.BaseDirectory);
    }
}
