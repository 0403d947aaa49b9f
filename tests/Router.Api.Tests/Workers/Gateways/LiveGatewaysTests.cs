using System.Collections.Concurrent;
using Expert.Worker.Tunnels;
using Mesh.Contracts.Experts;
using Mesh.Testing;
using Router.Api.Workers.Gateways;

namespace Router.Api.Tests.Workers.Gateways;

/// <summary>A router with two gateways and the machine sam.</summary>
public sealed class LiveGatewaysTests : IGatewayActors, IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly ReplicaId Sam = new(ExpertId.Parse("sam"));
    private readonly ConcurrentDictionary<string, MachineFeed?> _feeds = new() { ["one"] = new(), ["two"] = new() };
    private readonly LiveGateways _gateways;
    private readonly MachineRoute _route;
    private Gateway? _chosen;

    public LiveGatewaysTests()
    {
        _gateways = new(this, TimeSpan.FromMilliseconds(50), TimeProvider.System);
        _route = _gateways.Add("sam", Sam);
    }

    [Fact]
    public async Task A_machine_is_reached_through_the_gateway_that_has_it_and_is_away_without_one()
    {
        await GoesToAsync(null);
        _feeds["two"]!.Add("sam", isConnected: true);
        await GoesToAsync("two");
        Assert.Null(_route.Check());

        _feeds["two"]!.Add("sam", isConnected: false);
        await _route.Changed.WaitAsync(Limit);
        Assert.Equal("Its machine has disconnected.", _route.Check());
        await GoesToAsync(null);
    }

    [Fact]
    public async Task A_stream_is_kept_while_its_gateway_does_not_answer_until_it_has_no_sessions_and_another_one_has_the_machine()
    {
        _feeds["one"]!.Add("sam", isConnected: true);
        await GoesToAsync("one");
        _feeds["one"] = null;
        await Eventually.HoldsAsync(() => _chosen!.IsDown);
        Assert.Null(_route.Check());

        _feeds["two"]!.Add("sam", isConnected: true);
        await Eventually.HoldsAsync(() => _route.Check() is not null);
        Assert.Null(_route.Check(hasSessions: true));
        await GoesToAsync("two");
    }

    [Fact]
    public async Task After_a_failure_the_other_gateway_is_tried_and_one_that_has_restarted_has_no_machines()
    {
        _feeds["one"]!.Add("sam", isConnected: true);
        await GoesToAsync("one");
        _feeds["two"]!.Add("sam", isConnected: true);
        await Eventually.HoldsAsync(() => _gateways.Of("sam").Length == 2);
        Assert.False(_route.Choose());
        _route.Doubt();
        Assert.True(_route.Choose());

        _feeds["two"] = new();
        await GoesToAsync("one");
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _gateways.StopAsync();

    Task<string[]> IGatewayActors.ListGatewaysAsync(CancellationToken cancellationToken) => Task.FromResult<string[]>([.. _feeds.Keys]);

    async Task<MachineChanges> IGatewayActors.FollowAsync(string gateway, MachinesQuery query, CancellationToken cancellationToken)
    {
        await Task.Yield();
        var feed = _feeds[gateway] ?? throw new ExpertUnreachableException(Sam.Name, "It is dead.");
        return feed.Read(query.Epoch == feed.Epoch ? query.Position : 0);
    }

    void IGatewayActors.Route(ReplicaId replica, string machine, Gateway? gateway) => _chosen = gateway;

    /// <summary>Looks only when the route says that something has changed, as a supervisor does.</summary>
    private async Task GoesToAsync(string? gateway)
    {
        for (_route.Choose(); _chosen?.Key != gateway; _route.Choose())
            await _route.Changed.WaitAsync(Limit);
        Assert.Equal(gateway is null, _route.IsAway);
    }
}
