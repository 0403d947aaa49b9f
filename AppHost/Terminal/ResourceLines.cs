using System.Collections.Concurrent;
using Mesh.Contracts.Settings;
using Mesh.Platform.Status;
using Microsoft.Extensions.Hosting;

namespace AppHost.Terminal;

/// <summary>
/// Follows the services' output. It shows their warnings, or every line after the name of its resource, and what AppHost says of any resource.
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

    private static readonly string[] Colours = ["36", "33", "32", "35", "34", "96", "93", "92"];
    private readonly bool _colour = !Console.IsOutputRedirected && Environment.GetEnvironmentVariable("NO_COLOR") is null;
    private readonly IResource[] _resources = model.Processes();
    private readonly ConcurrentDictionary<string, IResource> _services = [];
    private readonly OutputFiles _files = new(OutputFiles.FolderOf(services));
    private readonly Warnings _warnings = new(time);
    private readonly Lock _gate = new();
    private long _newest = time.GetTimestamp();

    /// <summary>Writes a line about a resource, after all that the resource has printed itself.</summary>
    /// <param name="predicate">The sentence without its subject.</param>
    public void Say(IResource resource, string predicate)
    {
        ShowNew(discovers: true);
        if (verbosity.ShowsLogs)
            Write(resource, $"[{predicate}]");
        else if (!screen.IsStopping)
            screen.Write($"{resource.Name} {predicate}.");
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
                Show(_services[id], line, isError);
            }
            news.SayChanges();
        }
    }

    private void Show(IResource service, string line, bool isError)
    {
        if (screen.IsStopping || line.StartsWith(SettingException.LinePrefix, StringComparison.Ordinal))
            return;
        if (StatusLine.Parse(line) is { } status)
            news.Take(status);
        else if (verbosity.ShowsLogs)
            Write(service, Warnings.WithoutEvent(line));
        else if (_warnings.Pick(service.Name, line, isError) is { } warning)
            screen.Write(warning);
    }

    private void Write(IResource resource, string line)
    {
        if (screen.IsStopping || Array.IndexOf(_resources, resource) is not (>= 0 and var index))
            return;
        var name = resource.Name.PadRight(_resources.Max(r => r.Name.Length));
        screen.Write(_colour ? $"\e[{Colours[index % Colours.Length]}m{name} |\e[0m " : $"{name} | ", line);
    }
}
