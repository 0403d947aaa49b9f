using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Tool.Tests.Governance;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Commands;

/// <summary><c>mesh ps</c>, <c>mesh experts</c> and the routes that they read.</summary>
public sealed class ModelListsTests
{
    [Fact]
    public async Task Only_loaded_models_are_running_but_all_are_experts()
    {
        await using var router = await RouterHost.StartNamedAsync("Heron-4B:Q8_0", "beta");
        var command = new CommandLine(router.Address.ToString(), "");
        await router.UnloadAsync("beta");

        var table = (await command.RunAsync("ps")).Output;
        Assert.Matches("Heron-4B:Q8_0 +worker-1 +9.0 MB +- +- +512 +1000 +0 +no time limit", table);
        Assert.DoesNotContain("beta", table);
        var running = JsonElement.Parse((await command.RunAsync("ps", "--json")).Output).GetProperty("experts");
        Assert.Equal("heron-4b-q8_0", Assert.Single(running.EnumerateArray()).GetProperty("id").GetString());
        Assert.Matches("beta .* unloaded .* It loads on request", (await command.RunAsync("experts")).Output);

        await router.UnloadAsync("heron-4b-q8_0");
        await router.PutAsync("gamma", ExpertState.Loading, "Downloading: 1 MB of 2 MB");
        Assert.StartsWith("No model is loaded.", (await command.RunAsync("ps")).Output);
    }

    [Fact]
    public async Task The_lists_show_replicas_and_machines_that_are_away()
    {
        await using var router = await RouterHost.StartAsync(new ScriptedWorkers("alpha"), null, app => app.MapGet("/governance/machines", () => Results.Json(new
        {
            machines = new[] { new { name = "sam", own = true, experts = (string[])["sam"], gateways = (string[])["w1"] } },
            invitations = Array.Empty<int>(),
            gateways = Array.Empty<int>(),
            authority = "a",
        })));
        var command = new CommandLine(router.Address.ToString(), "");
        Assert.Matches("worker-1 +untrusted +alpha .* ready +1000", (await command.RunAsync("machines")).Output);

        router.Node.Configuration = Configurations.Of(1);
        await router.JoinAsync(new("sam", "alpha", IsOwn: true), new("tom") { IsAway = true });
        router.Experts["sam"].Load.AddTokens(5);
        var machines = (await command.RunAsync("machines")).Output;
        Assert.Matches(@"sam +own +sam \(replica of alpha\) +w1 +ready +20.0 +0 +100 %", machines);
        Assert.Contains("sam: Ryzen 7, 8 cores, 32", machines);
        var json = JsonElement.Parse((await command.RunAsync("machines", "--json")).Output);
        var sam = Assert.Single(json.GetProperty("machines").EnumerateArray());
        Assert.Equal((true, "ready", 1), (sam.GetProperty("own").GetBoolean(), sam.GetProperty("state").GetString(), json.GetProperty("workers").GetArrayLength()));
        var running = (await command.RunAsync("ps")).Output;
        Assert.Matches("sam +machine sam .* alpha", running);
        Assert.Contains("tom: away.", running);
    }

    [Fact]
    public async Task A_mixture_without_its_expert_tensors_is_not_wholly_on_the_gpu()
    {
        await using var router = await RouterHost.StartAsync(new ScriptedWorkers("mixture"));
        router.Experts.Offload("mixture", new("CUDA0", 5, 5, 3_000_000, "The expert tensors of 3 layers are in main memory.") { CpuExpertLayers = 3 });
        await router.ApplyAsync();

        var table = (await new CommandLine(router.Address.ToString(), "").RunAsync("ps")).Output;

        Assert.Matches("mixture .* 60%/40% CPU/GPU", table);
        Assert.Contains("5 of 5 layers on CUDA0. The expert tensors of 3 layers are in main memory.", table);
        using var http = new HttpClient { BaseAddress = router.Address };
        Assert.Equal(3_000_000, (await http.GetFromJsonAsync<JsonElement>("/api/ps")).GetProperty("models")[0].GetProperty("size_vram").GetInt64());
    }

    [Fact]
    public async Task Every_list_says_where_a_loaded_model_computes()
    {
        await using var router = await RouterHost.StartAsync(new ScriptedWorkers("all", "part", "none", "gone"));
        const string Gpu = "CUDA0 (RTX [4090])";
        router.Experts.Offload("all", new(Gpu, 5, 5, 8_000_000));
        router.Experts.Offload("part", new(Gpu, 2, 5, 3_000_000, "The GPU is full."), "mesh avx512");
        router.Experts.Offload("none", new(Hardware.Cpu, 0, 5, 0), "ggml zen4");
        router.Experts.Offload("gone", new(Gpu, 4, 5, 8_000_000), "mesh avx512");
        await router.ApplyAsync();
        await router.UnloadAsync("gone");
        var command = new CommandLine(router.Address.ToString(), "");

        var experts = JsonElement.Parse((await command.RunAsync("experts", "--json")).Output).GetProperty("experts").EnumerateArray();
        string[] fields = ["id", "device", "gpu_layers", "layers", "gpu_bytes", "device_reason", "kernels"];
        Assert.Equal(
            [$"all|{Gpu}|5|5|8000000||", "gone||||||", "none|cpu|0|5|0||ggml zen4", $"part|{Gpu}|2|5|3000000|The GPU is full.|mesh avx512"],
            experts.Select(expert => string.Join('|', fields.Select(expert.GetProperty))).Order());

        var table = (await command.RunAsync("ps")).Output;
        foreach (var row in (string[])["all .* 100% GPU +- ", "part .* 60%/40% CPU/GPU +mesh avx512", "none .* 100% CPU +ggml zen4"])
            Assert.Matches(row, table);
        Assert.Contains($"part: 2 of 5 layers on {Gpu}. The GPU is full.", table);
        Assert.Matches("part .* The GPU is full.* 60%/40% CPU/GPU", (await command.RunAsync("experts")).Output);

        using var http = new HttpClient { BaseAddress = router.Address };
        var loaded = (await http.GetFromJsonAsync<JsonElement>("/api/ps")).GetProperty("models").EnumerateArray().ToDictionary(model => $"{model.GetProperty("name")}");
        long Vram(string name) => loaded[$"{name}:latest"].GetProperty("size_vram").GetInt64();
        Assert.Equal((loaded["all:latest"].GetProperty("size").GetInt64(), 3_000_000, 0), (Vram("all"), Vram("part"), Vram("none")));
    }
}
