using AppHost.Terminal;
using Mesh.Hosting.Starting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AppHost.Restarting;

/// <summary>
/// Starts again what ended though nobody stopped it in the dashboard, whatever its exit code, with growing pauses. Aspire leaves it as it is.
/// A sidecar may end by itself too: daprd gives up when placement restarts while its app is away.
/// </summary>
internal sealed class Restarts(
    ResourceNotificationService notifications, ResourceCommandService commands, ResourceLoggerService logs, IHostApplicationLifetime life, TimeProvider time,
    DataFolder folder, WrongSettings wrong, ResourceLines lines) : BackgroundService
{
    private readonly Dictionary<string, Life> _lives = [];

    private sealed class Life
    {
        public bool Started, Asked, WasHealthy;
        public readonly Crashes Crashes = new();
        public int Pid;
        public long Since;
        public Task Ended = Task.CompletedTask;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, life.ApplicationStopping);
            await foreach (var update in notifications.WatchAsync(stop.Token))
                if (update.Resource is ProjectResource or ExecutableResource && !update.Snapshot.IsHidden)
                    await SeeAsync(update);
        }
        catch (OperationCanceledException)
        {
            // The application stops.
        }
    }

    private async Task SeeAsync(ResourceEvent update)
    {
        var (now, id) = (update.Snapshot, update.ResourceId);
        if (!_lives.TryGetValue(id, out var it))
            _lives[id] = it = new();
        var state = now.State?.Text;
        if (state == KnownResourceStates.Stopping)
            it.Asked = true; // a user's stop ends as a crash does: only this tells them apart
        else if (state is not null && !KnownResourceStates.TerminalStates.Contains(state))
        {
            if (state != KnownResourceStates.Running && state != KnownResourceStates.Starting)
                return;
            if (!it.Started)
                (it.Started, it.Asked, it.WasHealthy, it.Since) = (true, false, false, time.GetTimestamp());
            if (now.ProcessId() is { } pid && pid != it.Pid)
                (it.Pid, it.Ended) = (pid, EndAsync(update.Resource.Name, it, pid));
            it.WasHealthy |= now.HealthStatus is HealthStatus.Healthy && update.Resource.HasAnnotationOfType<HealthCheckAnnotation>();
        }
        else if (it.Started && state is not null)
        {
            it.Started = false;
            if (!it.Asked && !life.ApplicationStopping.IsCancellationRequested)
                await OnCrashAsync(update, it);
        }
    }

    /// <summary>The orchestrator sees the end of a process only when nobody holds its output any more: what it had started and left behind must go.</summary>
    private async Task EndAsync(string resource, Life it, int pid)
    {
        try
        {
            await ProcessEnd.WaitAsync(pid, life.ApplicationStopping);
        }
        catch (ArgumentException)
        {
            // It ended already.
        }
        catch (OperationCanceledException)
        {
            return;
        }
        // A stop in the dashboard takes them itself, and another process of that name may be up already.
        if (!it.Asked)
            ProcessTags.KillLeftBehind(resource, folder.Path);
    }

    private async Task OnCrashAsync(ResourceEvent ended, Life it)
    {
        if (Crashes.IsFinal(ended.Snapshot.ExitCode))
        {
            _ = wrong.EndAsync(ended.Resource.Name, ended.ResourceId);
            return;
        }
        var pause = it.Crashes.Add(time.GetElapsedTime(it.Since), it.WasHealthy);
        var how = ended.Snapshot.State?.Text == KnownResourceStates.FailedToStart ? "failed to start"
            : ended.Snapshot.ExitCode is { } code and >= 0 ? $"exited with code {code}" : "crashed or was killed"; // by a signal; which one, nobody here learns
        Say(ended, LogLevel.Warning, FormattableString.Invariant($"{how}; restarting in {pause.TotalSeconds:0.##} s"));
        await notifications.PublishUpdateAsync(ended.Resource, ended.ResourceId, s => s with { State = new(KnownResourceStates.Exited, KnownResourceStateStyles.Error) });
        _ = StartAgainAsync(ended, it, pause);
    }

    /// <summary>In the dashboard and in the terminal.</summary>
    private void Say(ResourceEvent about, LogLevel level, string text)
    {
        logs.GetLogger(about.ResourceId).Log(level, default, $"[{text}]", null, static (line, _) => line);
        lines.Say(about.Resource, text);
    }

    private async Task StartAgainAsync(ResourceEvent ended, Life it, TimeSpan pause)
    {
        var crash = it.Crashes.Count;
        try
        {
            await it.Ended;
            for (var refused = 1; ; refused++)
            {
                await Task.Delay(pause, time, life.ApplicationStopping);
                // Somebody may have started it meanwhile, and stopped it again; or the start that failed showed in its state, and was answered as a crash.
                if (it.Asked || it.Crashes.Count != crash || !notifications.TryGetCurrentState(ended.ResourceId, out var now)
                    || !KnownResourceStates.TerminalStates.Contains(now.Snapshot.State?.Text))
                    return;
                var result = await commands.ExecuteCommandAsync(ended.ResourceId, KnownResourceCommands.StartCommand, life.ApplicationStopping);
                if (result.Success)
                    return;
                Say(ended, LogLevel.Error, $"failed to restart: {result.Message}");
                pause = Crashes.BackOff(crash + refused - 1);
            }
        }
        catch (OperationCanceledException)
        {
            // The application stops.
        }
    }
}
