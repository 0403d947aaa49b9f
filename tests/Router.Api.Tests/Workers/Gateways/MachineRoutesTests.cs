using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Store.Settings;
using Mesh.Testing;
using Mesh.Tunnels;
using Mesh.Workers.Actors;
using Mesh.Workers.Gateways;
using Microsoft.Extensions.Options;

namespace Router.Api.Tests.Workers.Gateways;

/// <summary>A router with two gateways and the machine sam.</summary>
public sealed class MachineRoutesTests : IActorCalls, IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly ReplicaId Sam = new(ExpertId.Parse("sam"));
    private readonly ConcurrentDictionary<string, MachineFeed?> _feeds = new() { ["one"] = new(), ["two"] = new() };
    private readonly LiveGateways _gateways;
    private readonly MachineRoutes _routes;
    private volatile TaskCompletionSource _news = new();

    public MachineRoutesTests()
    {
        _gateways = new(this, Options.Create(new RegistryOptions()), new RunningClock());
        _routes = new(_gateways, this);
        _gateways.Changed += _ => ThreadPool.QueueUserWorkItem(news => news.TrySetResult(), _news, preferLocal: false);
    }

    [Fact]
    public async Task A_machine_is_reached_through_the_gateway_that_has_it_and_is_away_without_one()
    {
        await GoesToAsync(null);
        _feeds["two"]!.Add("sam", isConnected: true);
        await GoesToAsync("two");
        Assert.Null(Check());

        _feeds["two"]!.Add("sam", isConnected: false);
        await AfterNewsAsync(() => Check() == "Its machine has disconnected.");
        await GoesToAsync(null);
    }

    [Fact]
    public async Task A_stream_is_kept_while_its_gateway_does_not_answer_until_it_has_no_sessions_and_another_one_has_the_machine()
    {
        _feeds["one"]!.Add("sam", isConnected: true);
        await GoesToAsync("one");
        _feeds["one"] = null;
        await Signals.UntilAsync(() => _routes.Of(Sam)!.IsDown);
        Assert.Null(Check());

        _feeds["two"]!.Add("sam", isConnected: true);
        await Signals.UntilAsync(() => Check() is not null);
        Assert.Null(Check(hasSessions: true));
        await GoesToAsync("two");
    }

    [Fact]
    public async Task After_a_failure_the_other_gateway_is_tried_and_one_that_has_restarted_has_no_machines()
    {
        _feeds["one"]!.Add("sam", isConnected: true);
        await GoesToAsync("one");
        _feeds["two"]!.Add("sam", isConnected: true);
        await Signals.UntilAsync(() => _gateways.Of("sam").Length == 2);
        Assert.False(_routes.Choose(Sam, "sam"));
        _routes.Avoid(Sam);
        Assert.True(_routes.Choose(Sam, "sam"));

        _feeds["two"] = new();
        await GoesToAsync("one");
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _gateways.DisposeAsync();

    async Task<T> IActorCalls.AskAsync<T>(string type, ReplicaId id, string method, object? argument, CancellationToken cancellationToken)
    {
        await Task.Yield();
        if (argument is not MachinesQuery query)
            return (T)(object)_feeds.Keys.ToArray();
        var feed = _feeds.Single(gateway => GatewayActorContract.ActorTypeOn(gateway.Key) == type).Value ?? throw new ExpertUnreachableException(Sam.Name, "It is dead.");
        return (T)(object)feed.Read(query.Epoch == feed.Epoch ? query.Position : 0);
    }

    Task IActorCalls.TellAsync(string type, ReplicaId id, string method, object? argument, CancellationToken cancellationToken) => throw new NotSupportedException();

    private string? Check(bool hasSessions = false) => _routes.Check(Sam, "sam", hasSessions);

    private Task GoesToAsync(string? gateway) => AfterNewsAsync(() =>
    {
        _routes.Choose(Sam, "sam");
        return _routes.Of(Sam)?.Key == gateway;
    });

    /// <summary>Looks again only when the gateways say that something has changed, as the table does.</summary>
    private async Task AfterNewsAsync(Func<bool> holds)
    {
        for (_news = new(); !holds(); _news = new())
            await _news.Task.WaitAsync(Limit);
    }
}
