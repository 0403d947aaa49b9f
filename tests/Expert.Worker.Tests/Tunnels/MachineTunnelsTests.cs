using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Mesh.Contracts.Steps;
using Mesh.Governance.Members;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Expert.Worker.Tests.Tunnels;

/// <summary>A gateway with a machine that answers as a test says.</summary>
public sealed class MachineTunnelsTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly Machine Sam = new("sam", "", [], Own: false);
    private readonly FakeNode _node = new() { ShowsActs = true, Configuration = new() { Mesh = "lab", Version = 2, Machines = [Sam] } };
    private readonly TestClock _time = new();
    private readonly TaskCompletionSource<string?[]> _told = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<string> _heads = [];
    private readonly TaskCompletionSource _waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TcpClient _line = new();
    private readonly ConcurrentQueue<PromptDeletions> _deleted = [];
    private readonly DeletionRelay _deletions;
    private readonly MachineTunnels _tunnels;
    private readonly WebApplication _machine;

    public MachineTunnelsTests()
    {
        _deletions = new(_time, NullLogger<DeletionRelay>.Instance);
        _tunnels = new(_node, _deletions, _time, NullLogger<MachineTunnels>.Instance);
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2));
        _machine = builder.Build();
        _machine.MapGet("/experts", (HttpRequest request) =>
        {
            _told.TrySetResult(request.Query["gateway"].ToArray());
            return "[]";
        });
        _machine.MapGet("/news", async (CancellationToken cancellationToken) =>
        {
            _waiting.TrySetResult();
            await Task.Delay(Timeout.Infinite, cancellationToken);
        });
        _machine.MapPost("/chorus/head", async (Stream body, CancellationToken cancellationToken) =>
        {
            using var reader = new StreamReader(body);
            _heads.EnqueueAndRaise(await reader.ReadToEndAsync(cancellationToken));
            await Task.Delay(Timeout.Infinite, cancellationToken);
        });
        _machine.MapPost(DeletionRelay.Path, async (Stream body) =>
            _deleted.EnqueueAndRaise((await JsonSerializer.DeserializeAsync<PromptDeletions>(body, JsonSerializerOptions.Web))!));
        _machine.MapGet("/much", () => new string('a', 2 << 20));
        _machine.MapGet("/nothing", (CancellationToken cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken));
    }

    /// <summary>Else an expert that waits for its machine would take the dead one again and again.</summary>
    [Fact]
    public async Task A_tunnel_that_has_ended_is_found_no_more()
    {
        var held = HoldAsync();
        var tunnel = _tunnels.Find("sam")!;
        var found = tunnel;
        tunnel.Ended.Register(() => found = _tunnels.Find("sam"));
        tunnel.Close();
        Assert.Null(found);
        await held;
    }

    [Fact]
    public async Task A_machine_that_was_revoked_while_it_dialled_is_not_held()
    {
        _node.Configuration = _node.Configuration! with { Machines = null };
        await HoldAsync().WaitAsync(Limit);
        Assert.Empty(_tunnels.Names);
    }

    [Fact]
    public async Task A_machine_is_told_of_the_deletions_that_it_has_missed_and_of_later_ones()
    {
        var first = PromptDeletions.None.With([1], _time.GetUtcNow());
        _deletions.Take(first);
        _deletions.Take(PromptDeletions.None);
        _ = HoldAsync();
        await Signals.UntilAsync(() => !_deleted.IsEmpty);
        _deletions.Take(first.With([3], _time.GetUtcNow()));
        await Signals.UntilAsync(() => _deleted.Count == 2);
        Assert.Equal(["1", "1 3"], _deleted.Select(told => string.Join(' ', told.All.Select(one => one.Owner))));
    }

    [Fact]
    public async Task A_machine_is_told_of_every_gateway()
    {
        _tunnels.Gateways = ["one.example:8443", "[2001:db8::1]:8444"];
        _ = HoldAsync();
        Assert.Equal<string?>(_tunnels.Gateways, await _told.Task.WaitAsync(Limit));
    }

    [Fact]
    public async Task An_answer_is_neither_read_nor_awaited_without_end()
    {
        _ = HoldAsync();
        var (tunnel, patience) = (_tunnels.Find("sam")!, TimeSpan.FromSeconds(1));
        var refused = await Assert.ThrowsAsync<HttpRequestException>(() => tunnel.AskAsync("/much", null, patience, CancellationToken.None));
        Assert.Equal(HttpRequestError.ConfigurationLimitExceeded, refused.HttpRequestError);
        var asked = tunnel.AskAsync("/nothing", null, patience, CancellationToken.None);
        _time.Advance(patience);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => asked.WaitAsync(Limit));
    }

    [Fact]
    public async Task An_idle_machine_gets_no_head_but_a_halt_at_once()
    {
        await _tunnels.StartAsync(CancellationToken.None);
        _ = HoldAsync();
        await _time.EndPauseAsync(pause => pause < TimeSpan.FromSeconds(1));   // before it asks for news
        await _waiting.Task.WaitAsync(Limit);
        Assert.Empty(_heads);
        await _node.HaltAsync("stop", CancellationToken.None);
        await Signals.UntilAsync(() => !_heads.IsEmpty);
        Assert.Contains("\"halts\":[\"stop\"]", _heads.Single(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_step_brings_a_head_and_a_machine_that_does_not_take_it_is_cut_off()
    {
        var held = HoldAsync();
        await _tunnels.Arrivals.After(0).WaitAsync(Limit);
        _tunnels.Find("sam")!.Lease.OnStep();
        await Signals.UntilAsync(() => !_heads.IsEmpty);
        _time.Advance(TimeSpan.FromSeconds(4));
        await held.WaitAsync(Limit);
        Assert.Equal(["sam"], _tunnels.Changes.Read(0).Gone);
    }

    public async Task InitializeAsync()
    {
        await _machine.StartAsync();
        await _line.ConnectAsync(IPAddress.Loopback, new Uri(_machine.Urls.Single()).Port);
    }

    public async Task DisposeAsync()
    {
        _tunnels.Find("sam")?.Close();
        _tunnels.Dispose();
        _line.Dispose();
        await _machine.DisposeAsync();
    }

    private Task HoldAsync() => _tunnels.HoldAsync(Sam, _line.GetStream(), CancellationToken.None);
}
