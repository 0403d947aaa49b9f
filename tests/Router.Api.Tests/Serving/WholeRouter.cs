using System.Text.Json;
using Mesh.Governance.Http;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Workers.Actors;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Workers;

namespace Router.Api.Tests.Serving;

/// <summary>A router with its registry, and a worker with llama.cpp, in this process. Only the sidecars are left out.</summary>
internal sealed class WholeRouter(WorkerHost worker, WebApplication router, TemporaryFolder data) : IAsyncDisposable
{
    public HttpClient Client { get; } = router.CreateClient();

    public Uri Address => router.OpenPort();

    public FakeNode Node => (FakeNode)router.Services.GetRequiredService<IMeshNode>();

    /// <param name="settings">Of both.</param>
    public static Task<WholeRouter> StartAsync(string models, params string[] settings) => StartAsync(_ => { }, models, settings);

    public static async Task<WholeRouter> StartAsync(Action<WebApplicationBuilder> configure, string models, params string[] settings)
    {
        var data = new TemporaryFolder();
        settings = [$"--Mesh:Models={models}", $"--Mesh:Data={data.Path}", "--Mesh:Worker:Standby=false", .. settings];
        var worker = await WorkerHost.StartAsync(null, settings);
        var router = await TestRouter.StartAsync(
            [RunningClock.Setting, .. settings],
            builder => builder.Services.AddSingleton<IActorCalls>(new LocalSidecar(worker)), configure);
        return new(worker, router, data);
    }

    public async Task<JsonElement> AskAsync(string path, object body)
    {
        using var response = await Client.PostAsJsonAsync(path, body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return await response.Content.ReadFromJsonAsync<JsonElement>();
    }

    public async Task<JsonElement[]> ExpertsAsync() => [.. (await Client.GetFromJsonAsync<JsonElement>("/mesh/experts")).GetProperty("experts").EnumerateArray()];

    /// <summary>Waits for the states of all experts, with a space between them.</summary>
    public async Task ReachesAsync(string states)
    {
        var seen = "";
        await Signals.UntilAsync(async () => (seen = string.Join(' ', (await ExpertsAsync()).Select(e => e.GetProperty("state")))) == states, states, seen: () => seen);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await router.StopAsync();
        await router.DisposeAsync();
        await worker.StopAsync();
        await worker.DisposeAsync();
        data.Dispose();
    }
}
