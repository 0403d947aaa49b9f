using Microsoft.Extensions.Options;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Policy;
using SelfPrompt.Agent.Settings;

namespace SelfPrompt.Agent.Observing;

/// <summary>Waits for votes or traffic. It never wakes the mesh, and polls rarely while that sleeps.</summary>
internal sealed class MeshWatch(MeshClient mesh, IOptions<SelfPromptOptions> options, IHostApplicationLifetime life, TimeProvider time)
{
    /// <summary>Of one activity. Its workflow then calls it again, so a day of waiting adds few events to the history.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(30);

    /// <summary>Polls until there is a result. Null: the time is up.</summary>
    /// <param name="poll">Must not wake the mesh unless it has work.</param>
    /// <exception cref="PolicyRefusedException">The mesh is halted, and <paramref name="endsAtHalt"/> is set.</exception>
    /// <exception cref="OperationCanceledException">The agent stops.</exception>
    public async Task<T?> UntilAsync<T>(Func<CancellationToken, Task<T?>> poll, bool endsAtHalt = true, TimeSpan? limit = null)
        where T : class
    {
        var (start, stop) = (time.GetTimestamp(), life.ApplicationStopping);
        for (var isFirst = true; ; isFirst = false)
        {
            if (await IsHaltedAsync(rests: !isFirst, stop) && endsAtHalt)
                throw new PolicyRefusedException(PolicyRefusedException.Halted, "The mesh is halted.");
            if (await poll(stop) is { } result)
                return result;
            var waited = time.GetElapsedTime(start);
            if (waited >= (limit ?? MaxWait))
                return null;
            // Much of what a run waits for takes only a moment.
            var pause = TimeSpan.FromMilliseconds(200) + waited / 4;
            await Task.Delay(pause < options.Value.PollInterval ? pause : options.Value.PollInterval, time, stop);
        }
    }

    /// <param name="rests">A sleeping router then holds its answer back until it wakes, for at most 25 s.</param>
    public async Task<bool> IsHaltedAsync(bool rests, CancellationToken cancellationToken) =>
        (await mesh.GetAsync($"mesh/status?wake=false{(rests ? "&wait=true" : "")}", cancellationToken))
            .GetProperty("governance").GetProperty("halted").GetBoolean();
}
