using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;
using Mesh.Testing.Hub;
using Mesh.Testing.Npm;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests;

/// <summary>A machine as people have it: with a proxy in the environment, and with a Dapr that nobody asks for.</summary>
[Trait("Suite", "Full")]
public sealed class ProcessesBehindProxyTests : IDisposable
{
    private static readonly string[] Proxies = ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "http_proxy", "https_proxy", "all_proxy"];
    private readonly TemporaryFolder _folder = new();
    private readonly int _port = MeshFixture.FreePort();

    public void Dispose() => _folder.Dispose();

    [SkippableTheory, InlineData(true), InlineData(false)]
    public async Task Only_the_hub_is_reached_through_the_proxy_on_a_Dapr_that_works_and_after_one_that_does_not(bool works)
    {
        Skip.If(DaprPrograms.Missing is not null, DaprPrograms.Missing);
        await using var hub = await StandInHub.StartAsync();
        hub.Add("ada/sums-GGUF", "sums.Q4_K_M.gguf", await File.ReadAllBytesAsync(Path.Combine(Checkout.Root, "models", "arithmetic.gguf")));
        using var proxy = new HubProxy(new(hub.Url));
        if (!works)
            Array.ForEach(["daprd", "placement", "scheduler"], name => _folder.Write(name, ""));
        var url = $"http://127.0.0.1:{_port}";
        (string Name, string Value)[] environment =
        [
            .. Proxies.Select(name => (name, proxy.Url)), ("no_proxy", ""), ("NO_PROXY", works ? "" : "intranet.invalid"),
            ("HF_HOME", _folder.Path), ("HF_ENDPOINT", HubProxy.Hub), ("DAPRD", _folder.Path), ("MESH_URL", url),
        ];

        using var host = AppHostProcess.Start(
            ["env", .. environment.Select(variable => $"{variable.Name}={variable.Value}")],
            $"--Mesh:Port={_port}", $"--Mesh:Data={Path.Combine(_folder.Path, "mesh")}", "--Mesh:Models=hf:ada/sums-GGUF", "--verbose");
        using var router = new HttpClient { BaseAddress = new(url) };
        await host.SaysAsync("The mesh is up.");
        await host.UntilAsync(() => router.HasReadyAsync(1), "it is ready");
        Assert.Contains("42", await router.AskAsync("What is 17 + 25?"));
        var (code, said) = await Programs.RunAsync("dotnet", [MeshTool.Program, "experts"], _folder.Path, environment);
        Assert.True(code == 0, said);

        Assert.Equal(works, host.Lines.Any(line => line.StartsWith("dapr-placement is up", StringComparison.Ordinal)));
        Assert.Equal(works ? 0 : 1, host.Lines.Count(line => line.Contains("Using the embedded sidecar instead", StringComparison.Ordinal)));
        Assert.NotEmpty(proxy.Requests);
        Assert.All(proxy.Requests, line => Assert.Contains($" {HubProxy.Hub}/", line));
        await Programs.RunAsync("kill", [$"{host.Process.Id}"], _folder.Path);
        await host.ExitAsync();
    }
}
