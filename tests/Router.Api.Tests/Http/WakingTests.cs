using Mesh.Governance.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Http;

public sealed class WakingTests : IAsyncLifetime
{
    private const string Chat = """{"model":"mesh","messages":[{"role":"user","content":"Hi"}]}""";
    private readonly FakeTimeProvider _time = new();
    private NodeSleep _sleep = null!;
    private RouterHost _router = null!;
    private Task _asleep = null!;

    public async Task InitializeAsync()
    {
        _sleep = new(_time);
        _router = await RouterHost.StartToysAsync(builder => builder.Services.AddSingleton(_sleep));
        await _router.GovernAsync(Configurations.Of(1));
        _time.Advance(NodeSleep.IdleTime);
        _asleep = _sleep.SleepAsync(() => { }, default);
    }

    public async Task DisposeAsync() => await _router.DisposeAsync();

    [Theory, InlineData("/health"), InlineData("/alive"), InlineData("/metrics")]
    [InlineData("/mesh/requests"), InlineData("/mesh/requests/running"), InlineData("/mesh/observations?wake=false")]
    [InlineData("/mesh/map?wake=false"), InlineData("/mesh/machines?wake=false"), InlineData("/mesh/status?wake=false")]
    [InlineData("/v1/batches?wake=false")]
    public async Task A_probe_is_answered_in_the_sleep(string path)
    {
        using var answer = await _router.Client.GetAsync(path);
        Assert.False(_sleep.Awake.IsCompleted);
    }

    [Fact]
    public async Task A_watcher_that_waits_is_answered_when_the_mesh_wakes()
    {
        var waiting = _router.Client.GetAsync("/mesh/status?wake=false&wait=true");
        using var other = await _router.Client.GetAsync("/mesh/status?wake=false");
        Assert.False(waiting.IsCompleted || _sleep.Awake.IsCompleted);
        _sleep.Wake();
        Assert.True((await waiting).IsSuccessStatusCode);
    }

    [Fact]
    public async Task An_answer_in_an_unbroken_sleep_needs_no_head_and_then_wakes_the_mesh()
    {
        Assert.True((await _router.PostAsync("/v1/chat/completions", Chat)).IsSuccessStatusCode);
        await _asleep;
        Assert.False(_sleep.Renewed.IsCompleted);
    }

    [Theory, InlineData("/mesh/status"), InlineData("/v1/models?wake=false")]
    public async Task Any_other_request_wakes_the_mesh_and_waits_for_the_head(string path)
    {
        var asking = _router.Client.GetAsync(path);
        await _asleep;
        Assert.False(asking.IsCompleted);
        _sleep.OnLease();
        Assert.True((await asking).IsSuccessStatusCode);
    }

    [Fact]
    public async Task After_news_a_request_waits_for_the_head_and_obeys_a_halt_that_comes_with_it()
    {
        _sleep.Wake();
        var asking = _router.PostAsync("/v1/chat/completions", Chat);
        await _asleep;
        await _router.Node.HaltAsync("halt", default);
        _sleep.OnLease();
        Assert.Equal("mesh_halted", (await RouterHost.ErrorAsync(await asking, 503)).GetProperty("code").GetString());
    }

    [Fact]
    public async Task A_request_is_answered_if_no_head_comes()
    {
        _sleep.Wake();
        var asking = _router.PostAsync("/v1/chat/completions", Chat);
        await _asleep;
        Assert.False(asking.IsCompleted);
        _time.Advance(NodeSleep.RenewalTimeout);
        Assert.True((await asking).IsSuccessStatusCode);
    }

    [Fact]
    public async Task A_halt_does_not_wait_for_the_head()
    {
        using var answer = await _router.Client.PostAsync("/governance/halt", new StringContent("halt"));
        Assert.True(_router.Node.IsHalted);
        Assert.False(_sleep.Renewed.IsCompleted);
    }
}
