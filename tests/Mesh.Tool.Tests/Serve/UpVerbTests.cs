using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Serve;

public sealed class UpVerbTests
{
    /// <summary>What it does in the package, PackageTests of the end-to-end tests show.</summary>
    [Fact]
    public async Task In_a_checkout_it_names_the_command_that_starts_the_mesh()
    {
        var ran = await new CommandLine("http://127.0.0.1:1", "none").RunAsync("up", "--Mesh:Port=9000");
        Assert.Equal(ExitCode.Usage, ran.Code);
        Assert.Contains("dotnet run --project AppHost", ran.Error);
    }
}
