using Aspire.Hosting.Testing;
using Mesh.EndToEnd.Tests.Serve;
using Mesh.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Mesh.EndToEnd.Tests;

/// <summary>One run of a host on data that outlive it.</summary>
internal static class MeshRun
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(6);

    /// <param name="prepare">What is to be added before it is started.</param>
    public static async Task RunAsync(
        string data, string sidecar, Func<DistributedApplication, Task> run, Action<IDistributedApplicationTestingBuilder>? prepare = null, string[]? settings = null)
    {
        using var limit = new CancellationTokenSource(Limit);
        await using var builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.AppHost>(
            [$"--Mesh:Data={data}", $"--Mesh:Sidecar={sidecar}", $"--Mesh:Port={MeshFixture.FreePort()}", "--Mesh:SelfPrompt:Interval=00:00:00", .. settings ?? []], limit.Token);
        builder.WithoutTelemetry();
        prepare?.Invoke(builder);
        await using var app = await builder.BuildAsync(limit.Token);
        await app.StartAsync(limit.Token);
        try
        {
            await run(app);
        }
        finally
        {
            await app.StopAsync();
        }
    }

    /// <summary>A client of a sidecar's, with the token that its app has.</summary>
    public static HttpClient CreateSidecarClient(this DistributedApplication app, string resource, string endpoint)
    {
        var client = app.CreateHttpClient(resource, endpoint);
        client.DefaultRequestHeaders.Add("dapr-api-token", app.Services.GetRequiredService<IConfiguration>()["DAPR_API_TOKEN"]);
        return client;
    }

    /// <summary>One run in which people use it and govern it, once every expert has come up.</summary>
    public static Task RunAsync(string data, string sidecar, Func<HttpClient, People, Task> run) => RunAsync(data, sidecar, async app =>
    {
        await app.ResourceNotifications.WaitForResourceHealthyAsync("router").WaitAsync(Limit);
        using var router = app.CreateHttpClient("router");
        await UseAsync(data, router, run);
    });

    /// <summary>The same under <c>mesh serve</c>, which is killed at the end.</summary>
    public static async Task ServeAsync(string data, Func<HttpClient, People, Task> run)
    {
        var port = MeshFixture.FreePort();
        await using var serve = new ServeProcess([$"--Mesh:Data={data}", $"--Mesh:Port={port}", "--Mesh:SelfPrompt:Interval=00:00:00"]);
        using var router = new HttpClient { BaseAddress = new($"http://127.0.0.1:{port}") };
        await UseAsync(data, router, run);
    }

    private static async Task UseAsync(string data, HttpClient router, Func<HttpClient, People, Task> run)
    {
        var people = await new People(router, data).ReadyAsync(Limit);
        await Eventually.AnswersAsync(
            async () => (await router.ExpertsAsync()) is { Count: > 0 } experts && experts.All(e => e.State is not ("unknown" or "loading" or "unreachable")),
            "every expert has come up", Limit);
        await run(router, people);
    }
}
