using System.Text.Json;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;

namespace Mesh.Tunnels;

/// <summary>Passes the routers' <see cref="PromptDeletions"/> on to every runner that has dialled this gateway, or dials it later. Safe for concurrent use.</summary>
public sealed partial class DeletionRelay(TimeProvider time, ILogger<DeletionRelay> log)
{
    /// <summary>Where a machine takes them.</summary>
    public const string Path = "/prompts/deletions";

    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1), RetryPause = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private PromptDeletions _newest = PromptDeletions.None;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>One router may send an older list after another has sent a newer one.</summary>
    public void Take(PromptDeletions deletions)
    {
        lock (_gate)
        {
            if (!deletions.IsNewerThan(_newest))
                return;
            _newest = deletions;
            _changed.SetResult();
            _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Until the tunnel has ended. It never faults.</summary>
    public Task FollowAsync(MachineTunnel tunnel) => FollowAsync(tunnel.Machine.Name, deletions =>
        tunnel.AskAsync(Path, JsonSerializer.SerializeToUtf8Bytes(deletions, JsonSerializerOptions.Web), CallTimeout, CancellationToken.None), tunnel.Ended);

    /// <inheritdoc cref="FollowAsync(MachineTunnel)"/>
    public Task FollowAsync(FleetTunnel tunnel) =>
        FollowAsync(tunnel.Worker.Name, deletions => tunnel.CallAsync(new RunnerCall.DeletePrompts(deletions), CallTimeout), tunnel.Ended);

    private async Task FollowAsync(string runner, Func<PromptDeletions, Task> send, CancellationToken ended)
    {
        for (var warned = PromptDeletions.None; !ended.IsCancellationRequested;)
        {
            (PromptDeletions Deletions, Task Changed) now;
            lock (_gate)
                now = (_newest, _changed.Task);
            var pause = Timeout.InfiniteTimeSpan;
            try
            {
                if (now.Deletions.At(time.GetUtcNow()) is { All.Count: > 0 } due)
                    await send(due);
            }
            catch (Exception fault)
            {
                if (!ended.IsCancellationRequested && now.Deletions.IsNewerThan(warned))
                    LogNotDeleted(runner, fault.Message);
                (warned, pause) = (now.Deletions, RetryPause);
            }
            await now.Changed.WaitAsync(pause, time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(LogLevel.Warning, "{Runner} has not deleted a user's saved prompts, and is asked again. {Reason}")]
    private partial void LogNotDeleted(string runner, string reason);
}
