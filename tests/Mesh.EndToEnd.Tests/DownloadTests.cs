using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Testing;
using Mesh.Testing.Hub;

namespace Mesh.EndToEnd.Tests;

/// <summary>A mesh whose model has yet to come, from a hub on loopback.</summary>
[Trait("Suite", "Full")]
public sealed class DownloadTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-download-").FullName;
    private readonly int _port = MeshFixture.FreePort();
    private readonly byte[] _model = File.ReadAllBytes(Path.Combine(Checkout.Root, "models", "arithmetic.gguf"));
    private StandInHub _hub = null!;

    public async Task InitializeAsync()
    {
        _hub = await StandInHub.StartAsync();
        _hub.Add("ada/sums-GGUF", "sums.Q4_K_M.gguf", _model);
    }

    public async Task DisposeAsync()
    {
        await _hub.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [SkippableFact]
    public async Task The_mesh_tells_how_far_the_download_is_and_answers_when_it_has_come()
    {
        var rest = new TaskCompletionSource();
        _hub.Store.Troubles.Enqueue(new() { BytesSent = _model.Length / 2, Rest = rest.Task });
        using var host = Start("hf:ada/sums-GGUF");
        using var router = new HttpClient { BaseAddress = new($"http://127.0.0.1:{_port}") };
        await host.UntilAsync(async () => await router.HasReadyAsync(0) && (await ExpertAsync(router)).GetProperty("progress").GetSingle() > 0.49f, "half of it is here");
        var expert = await ExpertAsync(router);
        Assert.Equal(("sums-q4_k_m", "loading"), (expert.GetProperty("id").GetString(), expert.GetProperty("state").GetString()));
        Assert.StartsWith("Downloading: ", expert.GetProperty("reason").GetString());
        Assert.Equal(HttpStatusCode.OK, (await router.GetAsync("/")).StatusCode);
        await host.SaysAsync("sums.q4_k_m: downloading, 50 %");
        rest.SetResult();
        await host.UntilAsync(() => router.HasReadyAsync(1), "it is ready");
        Assert.Contains("42", await router.AskAsync("What is 17 + 25?"));
    }

    [SkippableFact]
    public async Task Why_there_is_no_model_stands_in_the_terminal()
    {
        _hub.Token = "hf_of-somebody-else";
        using var host = Start("hf:ada/sums-GGUF");
        await host.SaysAsync("HF_TOKEN");
    }

    private AppHostProcess Start(string models)
    {
        Skip.If(OperatingSystem.IsWindows(), "Needs env.");
        return AppHostProcess.Start(
            ["env", $"HF_HOME={_folder}", $"HF_ENDPOINT={_hub.Url}", "HF_TOKEN="],
            $"--Mesh:Port={_port}", $"--Mesh:Data={Path.Combine(_folder, "mesh")}", "--Mesh:Sidecar=embedded", $"--Mesh:Models={models}");
    }

    private static async Task<JsonElement> ExpertAsync(HttpClient router) =>
        Assert.Single((await router.GetFromJsonAsync<JsonElement>("/mesh/experts")).GetProperty("experts").EnumerateArray());
}
