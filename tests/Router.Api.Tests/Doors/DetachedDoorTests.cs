using Mesh.Testing;
using Router.Api.Tests.Detached;
using static Router.Api.Tests.Detached.AnswerCalls;

namespace Router.Api.Tests.Doors;

[Trait("Suite", "Full")]
public sealed class DetachedDoorTests : IAsyncLifetime
{
    private readonly TemporaryFolder _data = new();
    private readonly ScriptedLoop _loop = new();
    private readonly CabledDoor _door = new();
    private RouterHost _home = null!, _local = null!;

    public async Task InitializeAsync()
    {
        const string noGrace = "--Mesh:Router:ShutdownGrace=00:00:00";
        _home = await RouterHost.StartAsync(_loop, null, $"--Mesh:Data={_data.Path}/home", noGrace);
        _local = await RouterHost.StartAsync(new ScriptedLoop(), _door.AddTo, $"--Mesh:Data={_data.Path}/local", noGrace);
        await _door.StartAsync(_home.Address, _home.Node);
    }

    public async Task DisposeAsync()
    {
        await _local.DisposeAsync();
        await _home.DisposeAsync();
        await _door.DisposeAsync();
        _data.Dispose();
    }

    [Fact]
    public async Task A_background_stream_breaks_with_the_home_and_goes_on_when_that_is_back()
    {
        var goOn = _loop.Hold();
        var path = await _door.Client.CreateAsync();
        var reading = _door.Client.OpenAsync($"{path}?stream=true");
        await reading;
        _door.Cable.Fail(Outage.Off);
        goOn.SetResult();
        await Assert.ThrowsAnyAsync<IOException>(() => reading.EventsAsync());
        await RouterHost.ErrorAsync(await _door.Client.GetAsync(path), 503);
        await _door.MendAsync();
        Assert.Equal(_loop.Answer, TextOf(await _door.Client.OpenAsync($"{path}?stream=true").EventsAsync()));
    }

    [Fact]
    public async Task What_a_machine_began_alone_is_found_after_the_home_is_back()
    {
        _door.Cable.Fail(Outage.Off);
        var path = await _door.Client.CreateAsync();
        await _door.MendAsync();
        Assert.Equal("completed", (string?)(await _door.Client.EndOfAsync(path))["status"]);
        Assert.Empty(_loop.Requests);
    }
}
