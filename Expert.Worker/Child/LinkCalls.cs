using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Runner;

namespace Expert.Worker.Child;

/// <summary>Answers the calls on a <see cref="RunnerLink"/>.</summary>
internal sealed class LinkCalls(LocalRunner runner, EarlyLoad early, TimeProvider time)
{
    /// <summary>Well below the shortest <c>Mesh:CallTimeout</c>, and often enough for a progress bar.</summary>
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMilliseconds(100);

    /// <returns>The router's next call.</returns>
    /// <exception cref="IOException">The router has closed the link. That cancels the call.</exception>
    public async Task<RunnerCall> AnswerAsync(RunnerLink link, RunnerCall call, CancellationToken stopping)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Download? progress = null;
        var (reply, next) = (CallAsync(call, now => progress = now, end.Token), link.ReadAsync<RunnerCall>(stopping));
        // An order must end within the router's timeout, and a follower must let the mesh sleep.
        var pause = call is RunnerCall.Want or RunnerCall.Follow ? Timeout.InfiniteTimeSpan : HeartbeatInterval;
        try
        {
            for (Task over = Task.WhenAny(reply, next); await Task.WhenAny(over, Task.Delay(pause, time, end.Token)) != over;)
                await link.WriteAsync(new RunnerReply(IsHeartbeat: true, Progress: progress), stopping);
        }
        finally
        {
            await end.CancelAsync();
        }
        await link.WriteAsync(await reply, stopping);
        return await next;
    }

    public async Task<RunnerReply> CallAsync(RunnerCall call, Action<Download> progress, CancellationToken token)
    {
        if (call is RunnerCall.Want want)
            await early.OnWantedAsync(want.Replica.Name, want.Wanted);
        return await runner.AnswerAsync(call, progress, token);
    }
}
