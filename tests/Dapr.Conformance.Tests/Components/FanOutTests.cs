using Dapr.Conformance.Tests.Hosting;
using Dapr.Conformance.Tests.Workflows.Hosting;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Dapr.Conformance.Tests.Components;

/// <summary>A halt must reach every process. By default a broker gives each message to one of an app's.</summary>
public sealed class FanOutTests
{
    private static string Daprd => Path.Combine(DaprPrograms.Folder, "daprd");

    [SkippableTheory, InlineData("redis"), InlineData("postgres")]
    public async Task A_message_reaches_every_process_of_an_app(string set)
    {
        Skip.If(Kind.Daprd.Missing is not null, Kind.Daprd.Missing);
        Skip.IfNot(Environment.GetEnvironmentVariable("PATH")!.Split(Path.PathSeparator).Any(f => File.Exists(Path.Combine(f, "redis-server"))), "Debian's package redis-server is absent.");
        using var folder = new TempFolder();
        var redis = Ports.Free(1)[0];
        await using var server = new Child("redis-server", ["--port", $"{redis}", "--bind", "127.0.0.1", "--save", "", "--dir", folder.Path], folder["redis.log"]);
        await Eventually.HoldsAsync(() => Servers.IsOpenAsync(redis), "redis-server listens");
        Directory.CreateDirectory(folder["components"]);
        foreach (var file in new[] { "pubsub.yaml", "secrets.yaml" })
            File.WriteAllText(Path.Combine(folder["components"], file),
                File.ReadAllText(Path.Combine(Hosting.Checkout.Root, "components", set, file)).Replace("127.0.0.1:6379", $"127.0.0.1:{redis}"));

        var ports = Ports.Free(2);
        await using var one = await ReplicaAsync(new("expert-worker", ports[0]), folder);
        await using var other = await ReplicaAsync(new("expert-worker", ports[1]), folder);
        using var http = new HttpClient();
        using var published = await http.PostAsync($"http://127.0.0.1:{one.Spec.HttpPort}/v1.0/publish/pubsub/mesh-halt", new StringContent("\"halt\""));
        Assert.True(published.IsSuccessStatusCode, await published.Content.ReadAsStringAsync());
        foreach (var replica in new[] { one, other })
            await replica.Got.Task.WaitAsync(Deadline.Soon);
    }

    private static async Task<Replica> ReplicaAsync(AppSpec spec, TempFolder folder)
    {
        // One topic alone: each holds a connection to Redis, and daprd has few.
        var got = new TaskCompletionSource();
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls($"http://127.0.0.1:{spec.Port}");
        builder.Services.AddRoutingCore();
        var app = builder.Build();
        app.MapGet("/dapr/subscribe", () => new[] { new { pubsubname = "pubsub", topic = "mesh-halt", route = "/halt" } });
        app.MapPost("/halt", () => { got.TrySetResult(); });
        await app.StartAsync();
        var sidecar = new Child(Daprd,
            ["--app-id", spec.Id, "--app-port", $"{spec.Port}", "--dapr-http-port", $"{spec.HttpPort}", "--dapr-grpc-port", $"{spec.GrpcPort}", "--dapr-internal-grpc-port", $"{spec.InternalPort}",
             "--dapr-listen-addresses", "127.0.0.1", "--resources-path", folder["components"], "--enable-metrics=false", "--placement-host-address", "", "--scheduler-host-address", ""],
            folder[$"daprd-{spec.Port}.log"], ("DAPR_HOST_IP", "127.0.0.1"));
        await sidecar.WaitForAsync($"http://127.0.0.1:{spec.HttpPort}/v1.0/healthz", TimeSpan.FromSeconds(60));
        return new(spec, app, sidecar, got);
    }

    private sealed record Replica(AppSpec Spec, WebApplication App, Child Sidecar, TaskCompletionSource Got) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await Sidecar.DisposeAsync();
            await App.DisposeAsync();
        }
    }
}
