using Mesh.Pools;
using Mesh.Testing;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using Router.Api.Fleets;

namespace Router.Api.Tests.Fleets;

public sealed class RouterDrainTests : IAsyncLifetime
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Limit = TimeSpan.FromMinutes(2);

    private readonly TestClock _time = new();
    private readonly ApplicationLifetime _life = new(NullLogger<ApplicationLifetime>.Instance);
    private RouterHost _router = null!;
    private RouterDrain Drain => field ??= new(_router.Services, _life, _time, NullLogger<RouterDrain>.Instance);

    private bool HasStopped => _life.ApplicationStopping.IsCancellationRequested;

    public async Task InitializeAsync() => _router = await RouterHost.SharedAsync();

    public async Task DisposeAsync() => await _router.DisposeAsync();

    [Fact]
    public async Task An_idle_router_is_unready_at_once_and_stops_after_the_minimum()
    {
        await Signals.UntilAsync(async () => (await Drain.CheckHealthAsync(new())).Status == HealthStatus.Healthy);
        var draining = Drain.DrainAsync();
        Assert.Equal("This router is stopping.", (await Drain.CheckHealthAsync(new())).Description);
        Assert.Equal(RouterDrain.MinDrain, await NextPauseAsync());
        _time.Advance(RouterDrain.MinDrain - Second);
        Assert.False(HasStopped);
        _time.Advance(Second);
        await draining.WaitAsync(Limit);
        Assert.True(HasStopped);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_router_stops_after_its_last_answer_or_pull_and_waits_for_no_watcher(bool isPull)
    {
        TaskCompletionSource end = new(), never = new();
        _ = SendAsync("GET", never.Task);
        using var answer = isPull ? null : _router.Services.GetRequiredService<ModelDirectory>().Demand.Begin();
        var pull = isPull ? SendAsync("POST", end.Task) : Task.CompletedTask;
        var draining = Drain.DrainAsync();
        _time.Advance(await NextPauseAsync());
        var pause = await NextPauseAsync();
        Assert.False(HasStopped);

        answer?.Dispose();
        end.SetResult();
        await pull;
        _time.Advance(pause);
        await draining.WaitAsync(Limit);
        Assert.True(HasStopped);
    }

    [Fact]
    public async Task A_request_that_never_ends_holds_the_router_only_until_the_maximum()
    {
        _ = SendAsync("POST", new TaskCompletionSource().Task);
        var draining = Drain.DrainAsync();
        await NextPauseAsync();
        _time.Advance(RouterDrain.MaxDrain - Second);
        await NextPauseAsync();
        Assert.False(HasStopped);
        _time.Advance(Second);
        await draining.WaitAsync(Limit);
        Assert.True(HasStopped);
    }

    private Task SendAsync(string method, Task end) => Drain.InvokeAsync(new DefaultHttpContext { Request = { Method = method } }, _ => end);

    /// <summary>Waits until the drain has looked at its requests and pauses again.</summary>
    private async Task<TimeSpan> NextPauseAsync()
    {
        await Signals.UntilAsync(() => _time.Pauses.Any(pause => pause != RouterDrain.MaxDrain));
        return _time.Pauses.First(pause => pause != RouterDrain.MaxDrain);
    }
}
