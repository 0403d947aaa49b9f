using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Pools.Experts;
using Microsoft.Extensions.Options;
using Router.Api.Settings;

namespace Mesh.Pools;

/// <summary>
/// A request whose model is being loaded waits for it. Only its endpoint knows which model that is: it refuses before it has done anything, and is run again once the
/// model is ready.
/// </summary>
internal sealed class LoadingWait(RequestDelegate next, IExpertDirectory experts, IMeshNode node, IOptions<RouterOptions> options, IHostApplicationLifetime life, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private int _waiting;

    public Task InvokeAsync(HttpContext context) =>
        HttpMethods.IsPost(context.Request.Method) && context.Request.HasJsonContentType() && experts.IsLoading(null) ? RunAgainAsync(context) : next(context);

    private async Task RunAgainAsync(HttpContext context)
    {
        // The body stays in memory: a prompt does not belong in a temporary file.
        context.Request.EnableBuffering(bufferThreshold: options.Value.MaxBodyBytes + 1);
        try
        {
            await next(context);
        }
        catch (ApiException refused) when (refused.Lacks is { } lack && !context.Response.HasStarted)
        {
            if (!await WaitAsync(lack.Expert, context.RequestAborted))
                throw;
            context.Request.Body.Position = 0;
            await next(context);
        }
    }

    /// <returns>False: the refusal stands. Else the endpoint answers, or says what is wrong now.</returns>
    private async Task<bool> WaitAsync(ExpertId? expert, CancellationToken cancellationToken)
    {
        var (limits, began) = (options.Value, time.GetTimestamp());
        try
        {
            if (Interlocked.Increment(ref _waiting) > limits.MaxConcurrent + limits.MaxQueued)
                return false;
            while (!IsReady(expert) && experts.IsLoading(expert) && MayWait())
                await Task.Delay(PollInterval, time, cancellationToken);
            return node.MaySpeak;
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }

        bool MayWait() => node.MaySpeak && !life.ApplicationStopping.IsCancellationRequested && time.GetElapsedTime(began) < limits.LoadTimeout;
    }

    private bool IsReady(ExpertId? expert) =>
        (expert is not null || !experts.IsStarting) && experts.List().Any(e => e.State == ExpertState.Ready && (expert is null || e.Id == expert));
}
