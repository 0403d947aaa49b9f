using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests;

/// <summary>AppHost as a person starts it on a machine with a GPU.</summary>
[Trait("Suite", "Full")]
public sealed class GpuTests
{
    [SkippableFact]
    public async Task A_mesh_computes_on_the_GPU_without_being_asked()
    {
        var expert = await AskAsync();
        TestGpu.AssertIs(expert.GetProperty("device").GetString());
        Assert.Equal(5, expert.GetProperty("gpu_layers").GetInt32());
    }

    [SkippableFact]
    public async Task With_the_GPU_turned_off_it_computes_on_the_CPU()
    {
        var expert = await AskAsync("Mesh__Gpu=off");
        Assert.Equal(("cpu", 0), (expert.GetProperty("device").GetString(), expert.GetProperty("gpu_layers").GetInt32()));
    }

    [SkippableFact]
    public async Task Where_every_allocation_on_the_GPU_fails_it_computes_on_the_CPU_and_says_why()
    {
        var expert = await AskAsync("Mesh__Gpu=vulkan", "GGML_VK_FORCE_MAX_BUFFER_SIZE=100000", "GGML_VK_FORCE_MAX_ALLOCATION_SIZE=100000");
        Assert.Equal("cpu", expert.GetProperty("device").GetString());
        Assert.StartsWith("Loading with 3 layers on the GPU failed", expert.GetProperty("device_reason").GetString());
    }

    /// <returns>The expert that answered, as <c>GET /mesh/experts</c> shows it.</returns>
    private static async Task<JsonElement> AskAsync(params string[] variables)
    {
        TestGpu.SkipIfMissing();
        Skip.If(OperatingSystem.IsWindows(), "It sets variables with env and stops the mesh with kill.");
        using var data = new TemporaryFolder();
        var (port, model) = (MeshFixture.FreePort(), Path.Combine(Checkout.Root, "models", "arithmetic.gguf"));
        using var host = AppHostProcess.Start(
            ["env", .. TestGpu.Variables.Select(v => $"{v.Key}={v.Value}"), .. variables],
            $"--Mesh:Port={port}", $"--Mesh:Data={data.Path}", $"--Mesh:Models={model}", "--Mesh:SelfPrompt:Interval=00:00:00");
        using var router = new HttpClient { BaseAddress = new($"http://127.0.0.1:{port}"), Timeout = MeshRun.Limit };
        try
        {
            await host.UntilAsync(() => router.HasReadyAsync(1), "the expert is ready");
            Assert.Equal("17 + 25 = 42", await router.AskAsync("What is 17 + 25?"));
            return (await router.GetFromJsonAsync<JsonElement>("/mesh/experts")).GetProperty("experts")[0];
        }
        finally
        {
            using var stop = System.Diagnostics.Process.Start("sh", ["-c", $"kill {host.Process.Id}"]);
            await host.ExitAsync();
        }
    }
}
