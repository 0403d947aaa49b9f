using System.Diagnostics;
using System.Text.Json;
using Mesh.Bench.Governance;
using Mesh.Bench.Running;

namespace Mesh.Bench.Hosting;

/// <summary>A governed mesh with two gateways on loopback, in which only joined machines answer. Its one bundled model sets the family and is offline.</summary>
internal sealed class OpenMesh : IAsyncDisposable
{
    private const string OwnExpert = "arithmetic";
    private string _authority = "";
    private string[] _gateways = [];

    private OpenMesh(LiveMesh live) => (Live, Client) = (live, new(live.Router));

    public LiveMesh Live { get; }

    public Client Client { get; }

    public People People { get; private set; } = null!;

    public static async Task<OpenMesh> StartAsync()
    {
        var port = Enumerable.Range(0, 1000).Select(_ => Ports.Free(1)[0]).First(port => Ports.AreFree(port, port + 1));
        // The agent works on every full hour, which would fall into some measurements.
        Environment.SetEnvironmentVariable("Mesh__SelfPrompt__Interval", "00:00:00");
        var mesh = new OpenMesh(await LiveMesh.StartAsync("embedded", $"--Mesh:Models={Models.Arithmetic}", "--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={port}"));
        try
        {
            await mesh.OpenAsync();
            return mesh;
        }
        catch
        {
            await mesh.DisposeAsync();
            throw;
        }
    }

    public Task<string> InviteAsync(string machine, bool own = true) => People.InviteAsync(machine, own, _authority, _gateways);

    /// <summary>Waits until exactly so many replicas are ready, for as long as their number comes closer.</summary>
    /// <exception cref="TimeoutException">It has not come closer within <see cref="LiveMesh.Limit"/>.</exception>
    public async Task ReadyAsync(int count)
    {
        for (var (clock, closest) = (Stopwatch.StartNew(), int.MaxValue); ; await Task.Delay(100 + count / 2))
        {
            var experts = await Live.ExpertsAsync();
            var ready = experts.Count(LiveMesh.IsReady);
            if (ready == count)
                return;
            if (Math.Abs(ready - count) < closest)
                (clock, closest) = (Stopwatch.StartNew(), Math.Abs(ready - count));
            if (clock.Elapsed > LiveMesh.Limit)
                throw new TimeoutException($"{ready} replicas are ready instead of {count}. " + string.Join("; ", experts.GroupBy(e => e.GetProperty("state").GetString())
                    .Select(same => $"{same.Count()} {same.Key}, such as {same.Last().GetProperty("id")}: {same.Last().GetProperty("reason")}")));
        }
    }

    public async ValueTask DisposeAsync()
    {
        People?.Dispose();
        await Live.DisposeAsync();
    }

    private async Task OpenAsync()
    {
        People = await People.OfAsync(Live);
        await LiveMesh.EventuallyAsync(async () =>
        {
            var known = JsonElement.Parse(await Live.Router.GetStringAsync("/governance/machines"));
            _authority = known.GetProperty("authority").GetString()!;
            _gateways = [.. known.GetProperty("gateways").EnumerateArray().Select(gateway => gateway.GetProperty("address").GetString()!)];
            return _gateways.Length == 2;
        }, "both workers are gateways");
        await ReadyAsync(1);
        using var offline = await Live.Router.PostAsync($"/mesh/experts/{OwnExpert}/offline", null);
        offline.EnsureSuccessStatusCode();
        await ReadyAsync(0);
    }
}
