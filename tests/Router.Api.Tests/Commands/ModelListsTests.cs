using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Tool.Tests.Governance;

namespace Router.Api.Tests.Commands;

/// <summary><c>mesh ps</c> and <c>mesh experts</c>.</summary>
public sealed class ModelListsTests
{
    [Fact]
    public async Task Only_loaded_models_are_running_but_all_are_experts()
    {
        await using var router = await RouterHost.StartAsync(new FakeExperts("alpha", "beta"));
        var command = new CommandLine(router.Address.ToString(), "");
        router.Experts.Names["alpha"] = "Heron-4B:Q8_0";
        router.Experts.Unload("beta");

        var table = (await command.RunAsync("ps")).Output;
        Assert.Matches("Heron-4B:Q8_0 +worker-1 +9.0 MB +512 +1000 +0 +memory is short", table);
        Assert.DoesNotContain("beta", table);
        var running = JsonElement.Parse((await command.RunAsync("ps", "--json")).Output).GetProperty("experts");
        Assert.Equal("alpha", Assert.Single(running.EnumerateArray()).GetProperty("id").GetString());
        Assert.Matches("beta .* unloaded .* It loads on request", (await command.RunAsync("experts")).Output);

        router.Experts.Unload("alpha");
        router.Experts.Put("gamma", ExpertState.Loading, "Downloading: 1 MB of 2 MB");
        Assert.StartsWith("No model is loaded.", (await command.RunAsync("ps")).Output);
    }
}
