using System.Collections.Concurrent;
using System.Data.Common;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Mesh.Aspire.Hosting.Tests.Running;

/// <summary>An AppHost that runs in this process with the real orchestrator, and what its dashboard would show.</summary>
internal sealed class RunningApp : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly DistributedApplication _app;
    private readonly CancellationTokenSource _stop = new(TimeSpan.FromMinutes(15));
    private readonly ConcurrentQueue<(string Resource, string Text)> _lines = [];
    private readonly ConcurrentDictionary<string, ResourceEvent> _newest = [];
    private readonly Task _running;

    public RunningApp(IDistributedApplicationBuilder builder)
    {
        _app = builder.Build();
        // The start ends only when every waiter has started.
        _running = Task.WhenAll(WatchAsync(), _app.StartAsync(_stop.Token));
    }

    public HttpClient Http { get; } = new() { Timeout = Limit };

    public string? StateOf(string resource) => _newest.GetValueOrDefault(resource)?.Snapshot.State?.Text;

    /// <summary>A failure ends the wait.</summary>
    public async Task ShowsAsync(string resource, string state)
    {
        await Eventually.HoldsAsync(
            () => StateOf(resource) is var now && (now == state || now == "FailedToStart"), $"{resource} is {state}", Limit, Seen);
        Assert.True(StateOf(resource) == state, Seen());
    }

    public Task LeavesAsync(string resource, string state) =>
        Eventually.HoldsAsync(() => StateOf(resource) != state, $"{resource} is no longer {state}", Limit, Seen);

    public Task LogsAsync(string resource, string text) =>
        Eventually.HoldsAsync(() => _lines.Any(line => line.Resource == resource && line.Text.Contains(text)), $"{resource} logs {text}", Limit, Seen);

    public Task<ExecuteCommandResult> CommandAsync(string resource, string command) =>
        _app.ResourceCommands.ExecuteCommandAsync(_newest[resource].Resource, command, _stop.Token);

    public int ProcessOf(string resource) => Convert.ToInt32(_newest[resource].Snapshot.Properties.Single(one => one.Name == "executable.pid").Value);

    /// <summary>Asks with nothing but the resource's connection string.</summary>
    /// <param name="host">What the caller calls the machine.</param>
    public async Task AssertAddsAsync(string resource, string? host = null)
    {
        var text = await ((IResourceWithConnectionString)_newest[resource].Resource).GetConnectionStringAsync(_stop.Token);
        var connection = new DbConnectionStringBuilder { ConnectionString = text };
        using var request = Question.To($"{connection["Endpoint"]}", $"{connection["Key"]}", $"{connection["Model"]}");
        request.Headers.Host = host;
        using var response = await Http.SendAsync(request, _stop.Token);
        Assert.Contains(Question.Answer, await response.Content.ReadAsStringAsync(_stop.Token));
    }

    /// <summary>The models that the mesh keeps across restarts.</summary>
    public async Task<string[]> KeptAsync(EndpointReference router) =>
    [
        .. (await Http.GetFromJsonAsync<JsonElement>($"{router.Url}/mesh/experts", _stop.Token)).GetProperty("experts").EnumerateArray()
            .Where(expert => expert.GetProperty("kept").GetBoolean()).Select(expert => expert.At("name")),
    ];

    public async ValueTask DisposeAsync()
    {
        using var limit = new CancellationTokenSource(Limit);
        await _stop.CancelAsync();
        await _running.WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _app.StopAsync(limit.Token);
        await _app.DisposeAsync();
        Http.Dispose();
    }

    private string Seen() => string.Join('\n',
    [
        .. _newest.Keys.Select(name => $"{name} is {StateOf(name)}"), .. _lines.Select(line => $"{line.Resource} | {line.Text}"),
        $"{_running.Exception}",
    ]);

    private async Task WatchAsync()
    {
        var read = new HashSet<string>();
        await foreach (var change in _app.ResourceNotifications.WatchAsync(_stop.Token))
        {
            _newest[change.Resource.Name] = change;
            if (read.Add(change.ResourceId))
                _ = ReadLogAsync(change);
        }
    }

    private async Task ReadLogAsync(ResourceEvent of)
    {
        await foreach (var lines in _app.Services.GetRequiredService<ResourceLoggerService>().WatchAsync(of.ResourceId).WithCancellation(_stop.Token))
            foreach (var line in lines)
                _lines.Enqueue((of.Resource.Name, line.Content));
    }
}
