using Mesh.Contracts.Servers;
using Mesh.Platform.Catalog;

namespace Mesh.Servers;

/// <summary>Follows a server's list of models until it is disposed. Safe for concurrent use.</summary>
public sealed class ServerWatch : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2), RetryPause = TimeSpan.FromMilliseconds(250), MaxSleep = TimeSpan.FromSeconds(8);

    private readonly CancellationTokenSource _stop = new();
    private readonly ServerClient _client;
    private readonly Task _running;
    private volatile ServerListing? _listing;

    /// <param name="mesh">Gives the value of the header <c>x-mesh-via</c>.</param>
    /// <param name="awake">Gives a task that is complete unless the mesh sleeps. The server is asked more rarely meanwhile.</param>
    /// <param name="onChanged">Is called after each change of <see cref="Listing"/>.</param>
    public ServerWatch(ServerAddress address, Func<string> mesh, Func<Task> awake, Action<ServerListing> onChanged, TimeProvider time)
    {
        _client = new(address.Url, () => ServerKey.Read(address), mesh, time);
        _running = Task.Run(() => RunAsync(awake, onChanged, time));
    }

    public IServer Server => _client;

    /// <summary>Null until the server has answered or failed once.</summary>
    public ServerListing? Listing => _listing;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _client.Dispose();
        _stop.Dispose();
    }

    private async Task RunAsync(Func<Task> awake, Action<ServerListing> onChanged, TimeProvider time)
    {
        while (true)
        {
            var began = time.GetTimestamp();
            var found = await ListAsync();
            // One lost connection must not take a working server out of its pools.
            if (found.Fault is not null && _listing is { Fault: null } && time.GetElapsedTime(began) < PollInterval)
            {
                await Task.Delay(RetryPause, time, _stop.Token);
                found = await ListAsync();
            }
            if (found != _listing)
            {
                _listing = found;
                onChanged(found);
            }
            await Task.Delay(PollInterval, time, _stop.Token);
            await awake().WaitAsync(MaxSleep, time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _stop.Token.ThrowIfCancellationRequested();
        }
    }

    private async Task<ServerListing> ListAsync()
    {
        try
        {
            return await _client.ListAsync(_stop.Token);
        }
        catch (ServerException fault)
        {
            return (_listing ?? new("", [])) with { Fault = fault.Message, IsRefused = fault.IsRefusal };
        }
    }
}
