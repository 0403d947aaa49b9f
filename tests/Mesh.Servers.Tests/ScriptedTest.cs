using Mesh.Contracts.Servers;
using Mesh.Testing.Servers;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Servers.Tests;

/// <summary>A client of a stand-in, on a clock that the test moves.</summary>
public abstract class ScriptedTest : IAsyncLifetime
{
    protected const string Key = "sk-very-secret";

    protected FakeTimeProvider Time { get; } = new();

    protected StandInServer Server { get; private set; } = null!;

    protected ServerClient Client { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Server = await StandInServer.StartAsync();
        Client = Ask.Client(Server.Url, Key, Time);
    }

    public async Task DisposeAsync()
    {
        Client.Dispose();
        await Server.DisposeAsync();
    }

    protected void Answer(Func<StandInCall, Task> script) => Server.Routes[StandInServer.Chat] = script;

    protected static Task<ServerException> FailsAsync(Task task) => Assert.ThrowsAsync<ServerException>(() => task.WaitAsync(TimeSpan.FromMinutes(2)));

    /// <summary>The next call of a route. It stays open, and the test writes its reply.</summary>
    protected Task<StandInCall> HoldAsync(string path = StandInServer.Chat)
    {
        var held = new TaskCompletionSource<StandInCall>(TaskCreationOptions.RunContinuationsAsynchronously);
        Server.Routes[path] = call =>
        {
            held.TrySetResult(call);
            return call.StallAsync();
        };
        return held.Task.WaitAsync(TimeSpan.FromMinutes(2));
    }

    /// <summary>An answer whose first piece has been read.</summary>
    protected async Task<(IAsyncEnumerator<ServerEvent> Events, StandInCall Call)> BeginAsync(ServerRequest request, CancellationToken cancellationToken = default)
    {
        var (held, events) = (HoldAsync(), Client.AnswerAsync(request, cancellationToken).GetAsyncEnumerator(cancellationToken));
        var first = events.MoveNextAsync();
        await (await held).TextAsync("a");
        Assert.True(await first);
        return (events, await held);
    }
}
