using System.Security.Cryptography;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace AppHost.Tests.Containers;

/// <summary>deploy/compose.yaml, as docs/guides/compose.md says.</summary>
[Collection(nameof(Podman)), Trait("Suite", "Full")]
public sealed class ComposeTests(Podman podman)
{
    private const string Project = "mesh-test";

    [SkippableTheory]
    [InlineData(false), InlineData(true)]
    public async Task The_mesh_of_one_machine_answers_is_healthy_and_keeps_its_data(bool hasGpuImage)
    {
        Skip.If(Podman.Missing is not null, Podman.Missing);
        Skip.IfNot(Podman.IsThere("docker-compose"), "docker-compose is not installed.");
        string[] files = ["--file", Path.Combine(Checkout.Root, "deploy", "compose.yaml"), .. hasGpuImage ? await GpuImageWithoutACardAsync() : []];
        var port = Ports.Free(1)[0];
        var settings = Path.Combine(podman.Folder, "env");
        await File.WriteAllLinesAsync(settings, [.. new[] { "DAPR_API_TOKEN", "APP_API_TOKEN", "REDIS_PASSWORD" }.Select(n => $"{n}={RandomNumberGenerator.GetHexString(64)}"), $"MESH_PORT=127.0.0.1:{port}"]);
        await using var service = podman.Serve();
        await Waiting.UntilAsync("podman serves", () => ComposeAsync("ps"));
        try
        {
            var key = (await ComposeAsync("run", "--rm", "router", "keys", "add", "me")).Trim();
            using var router = Routers.Open($"http://127.0.0.1:{port}", key, "127.0.0.1");
            await ComposeAsync("up", "--detach");
            await Waiting.UntilAsync("it answers", () => router.AssertAddsAsync("mesh"));
            foreach (var process in Deployment.Compose().Select(p => p.Name).Append("redis"))
                await Waiting.UntilAsync($"{process} is healthy", () => podman.RunAsync("podman", "healthcheck", "run", $"{Project}-{process}-1"));
            // As an upgrade does it.
            await ComposeAsync("up", "--detach", "--force-recreate");
            await Waiting.UntilAsync("it answers", () => router.AssertAddsAsync("mesh"));
        }
        finally
        {
            await ComposeAsync("down", "--volumes", "--timeout=0");
        }

        Task<string> ComposeAsync(params string[] arguments) =>
            podman.RunAsync("docker-compose", ["--project-name", Project, "--env-file", settings, .. files, .. arguments]);
    }

    /// <summary>Both workers get the image, so that it has to compute the answer.</summary>
    private async Task<string[]> GpuImageWithoutACardAsync()
    {
        await podman.MakeImagesAsync("gpu");
        var file = Path.Combine(podman.Folder, "gpu-image.yaml");
        await File.WriteAllTextAsync(file, "services: { worker-1: { image: mesh-worker-gpu }, worker-2: { image: mesh-worker-gpu } }");
        return ["--file", file];
    }
}
