using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Router.Api.Tests.Commands;

public sealed class DoctorCommandTests
{
    [Fact]
    public async Task A_router_is_told_from_another_program_on_its_port()
    {
        await using var router = await RouterHost.StartAsync(new ScriptedWorkers("alpha"));
        using var data = new TemporaryFolder();
        var ran = await new CommandLine("", "").RunAsync("doctor", "--data", data.Path, $"--Mesh:Port={router.Address.Port}", "--Mesh:Sidecar=embedded", "--Mesh:Gpu=off");
        Assert.Contains($"{router.Address.Port} (router) is used by a running mesh with another data folder", ran.Output);
    }
}
