using System.Collections.Concurrent;
using Mesh.Hosting.Terminal;
using Microsoft.Extensions.Hosting;

namespace AppHost.Terminal;

/// <summary>
/// Follows the services' output for <see cref="ServiceLines"/>.
/// The lines of the sidecars are only in the dashboard: Dapr and its etcd warn on every developer's machine.
/// </summary>
internal sealed class ResourceLines(
    DistributedApplicationModel model, ResourceNotificationService notifications, IServiceProvider services, Screen screen, MeshNews news, Verbosity verbosity,
    IHostApplicationLifetime life, TimeProvider time) : BackgroundService
{
    /// <summary>
    /// The files are read often for a while after a line or a change of state, and else seldom.
    /// Windows and macOS report no change of a file that stays open, so a watcher cannot do it.
    /// </summary>
    private static readonly TimeSpan Often = TimeSpan.FromMilliseconds(100), Seldom = TimeSpan.FromSeconds(1), Lively = TimeSpan.FromSeconds(5);

    private readonly ServiceLines _lines = new([.. model.Processes().Select(resource => resource.Name)], screen, news, verbosity, new("in the dashboard", time));
    private readonly ConcurrentDictionary<string, IResource> _services = [];
    private readonly OutputFiles _files = new(OutputFiles.FolderOf(services));
    private readonly Lock _gate = new();
    private long _newest = time.GetTimestamp();

    /// <summary>Writes a line about a resource, after all that the resource has printed itself.</summary>
    /// <param name="predicate">The sentence without its subject.</param>
    public void Say(IResource resource, string predicate)
    {
        ShowNew(discovers: true);
        _lines.Say(resource.Name, predicate);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await Task.WhenAll(WatchStatesAsync(), FollowAsync());
        }
        catch (OperationCanceledException)
        {
            // The application stops.
        }
        lock (_gate)
            _files.Dispose();
    }

    private async Task WatchStatesAsync()
    {
        var states = new Dictionary<string, (string?, int?)>();
        // Under which id Aspire runs it a resource only knows when it is about to start.
        await foreach (var update in notifications.WatchAsync(life.ApplicationStopping))
        {
            // Every health check is an update too.
            var state = (update.Snapshot.State?.Text, update.Snapshot.ProcessId());
            if (update.Resource is not ProjectResource || states.GetValueOrDefault(update.ResourceId) == state)
                continue;
            states[update.ResourceId] = state;
            _services[update.ResourceId] = update.Resource;
            Volatile.Write(ref _newest, time.GetTimestamp());
        }
    }

    private async Task FollowAsync()
    {
        while (true)
        {
            var isLively = time.GetElapsedTime(Volatile.Read(ref _newest)) < Lively;
            ShowNew(discovers: isLively);
            await Task.Delay(isLively ? Often : Seldom, time, life.ApplicationStopping);
        }
    }

    private void ShowNew(bool discovers)
    {
        lock (_gate)
        {
            if (life.ApplicationStopping.IsCancellationRequested)
                return;
            if (discovers)
                _files.Discover(_services.ContainsKey);
            foreach (var (id, line, isError) in _files.ReadNew())
            {
                Volatile.Write(ref _newest, time.GetTimestamp());
                _lines.Show(_services[id].Name, line, isError);
            }
            news.SayChanges();
        }
    }
}
