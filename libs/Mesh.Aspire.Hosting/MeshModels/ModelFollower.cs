using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Aspire.Hosting.MeshModels;

/// <summary>Gives a model a <see cref="ModelWatch"/> whenever its router runs, and says why there is none in between.</summary>
internal sealed class ModelFollower(MeshModelResource model, bool pulls)
{
    private volatile ModelWatch? _watch;

    /// <summary>Until the AppHost stops.</summary>
    public async Task RunAsync(InitializeResourceEvent start, CancellationToken cancellationToken)
    {
        var services = start.Services;
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(
            cancellationToken, services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping);
        var (report, router) = (new ModelReport(model, services), model.Router.Endpoint.Resource);
        Func<Task>? endWatch = null;
        string? last = null;
        try
        {
            await foreach (var change in start.Notifications.WatchAsync(stopping.Token))
            {
                if (change.Resource != router || change.Snapshot.State?.Text is not { } state || state == last)
                    continue;
                await (endWatch?.Invoke() ?? Task.CompletedTask);
                endWatch = null;
                if (state == KnownResourceStates.Running)
                {
                    await start.Eventing.PublishAsync(new ConnectionStringAvailableEvent(model, services), stopping.Token);
                    endWatch = Watch(report, services.GetRequiredService<TimeProvider>(), stopping.Token);
                }
                // Only the state before tells a crash from somebody's stop or restart.
                else if (!KnownResourceStates.TerminalStates.Contains(state) || last == KnownResourceStates.Stopping)
                    await report.ShowAsync(ModelState.Waiting);
                else if (!KnownResourceStates.TerminalStates.Contains(last))
                    await report.ShowAsync(ModelState.Failed($"The mesh '{router.Name}' has ended, or could not start. Its log says why."));
                last = state;
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The AppHost stops.
        }
        await (endWatch?.Invoke() ?? Task.CompletedTask);
    }

    /// <summary>The command Pull: tries a failed download again, or updates the model.</summary>
    public async Task<ExecuteCommandResult> PullAsync(ExecuteCommandContext context)
    {
        var failure = _watch is { } watch ? await watch.PullAsync(updates: true, context.CancellationToken) : "The mesh is not running.";
        return failure is null ? CommandResults.Success() : CommandResults.Failure(failure);
    }

    /// <returns>What ends it.</returns>
    private Func<Task> Watch(ModelReport report, TimeProvider time, CancellationToken stopping)
    {
        var run = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var watching = (_watch = new(model, report, time, run.Token)).RunAsync(pulls);
        return async () =>
        {
            _watch = null;
            await run.CancelAsync();
            await watching;
            run.Dispose();
        };
    }
}
