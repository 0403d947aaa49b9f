using System.Diagnostics;
using Mesh.Contracts.Requests;
using Mesh.Features.Detached;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Mesh.Serving.Requests;
using Router.Api.Http;
using Router.Api.Http.Errors;
using Router.Api.Http.Json;
using Router.Api.Http.Origin;
using Router.Api.Http.Security;

namespace Router.Api.Detached;

/// <summary>Moves the rest of a request into a <see cref="DetachedAnswer"/>.</summary>
internal sealed partial class AnswerStarter(
    OwnAnswers own, BodyBudget bodies, IMeshNode node, NodeSleep sleep, TimeProvider time, ILogger<AnswerStarter> log)
{
    /// <summary>So long a refusal keeps its status. Then the client gets the id, also if the model is still loading.</summary>
    public static readonly TimeSpan RefusalTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns at the first event, or after <paramref name="maxWait"/>. A client that leaves before that takes the answer with it.</summary>
    /// <param name="write">Streams server-sent events. It must not use the context, which the server reuses.</param>
    /// <param name="isStored">See <see cref="DetachedAnswer"/>.</param>
    /// <returns>Null: the caller has too many.</returns>
    /// <exception cref="ApiException">The request was refused before that.</exception>
    public async Task<DetachedAnswer?> TryStartAsync(
        HttpContext context, string id, TimeSpan maxWait, Func<RequestOrigin, DetachedChannel, Task> write, bool isStored = true)
    {
        DetachedChannel detached = null!;
        var (origin, access, activity) = (context.Origin, AccessOf(context), Activity.Current);
        var answer = own.TryStart(id, origin.Caller.Ids, origin.Caller.Id, isStored, answer =>
        {
            detached = new(answer, new HeaderDictionary(context.Response.Headers.ToDictionary(StringComparer.OrdinalIgnoreCase)));
            return () => RunAsync(origin, detached, access, activity, write);
        });
        if (answer is null)
            return null;
        try
        {
            await BeginAsync(answer, maxWait, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            context.RequestAborted.ThrowIfCancellationRequested();
            var state = answer.State;
            foreach (var (name, values) in detached.SentHeaders.Where(header => header.Key.StartsWith("x-mesh-", StringComparison.OrdinalIgnoreCase)))
                context.Response.Headers[name] = values;
            if (state is { Events: 0, End.Error: { } error })
                throw detached.Refusal ?? new(ErrorKind.Unavailable, error.Message, code: error.Code);
        }
        catch
        {
            own.Drop(answer);
            throw;
        }
        own.Publish(answer);
        context.Response.Headers[DetachedAnswer.Header] = id;
        return answer;
    }

    private async Task BeginAsync(DetachedAnswer answer, TimeSpan maxWait, CancellationToken cancellationToken)
    {
        while (answer.State is { Events: 0, End: null })
            await answer.WaitAsync(0).WaitAsync(maxWait, time, cancellationToken);
    }

    /// <summary>Null: no revocation can end the request.</summary>
    private DoorAccess? AccessOf(HttpContext context) => DoorRequests.MachineOf(context) is { } name && context.Features.Get<OwnDoorRequest>() is null
        ? new(node, name, node.Configuration?.FindMachine(name)?.Key ?? "")
        : null;

    private async Task RunAsync(
        RequestOrigin origin, DetachedChannel channel, DoorAccess? access, Activity? activity, Func<RequestOrigin, DetachedChannel, Task> write)
    {
        Activity.Current = activity is { IsStopped: false } ? activity : null;
        // The request's text is kept for as long as the work.
        using var share = new BodyBudget.Share(bodies, origin.Caller.Id);
        using var ended = new CancellationTokenSource();
        var watching = access is null ? Task.CompletedTask : StopOnRevocationAsync(channel.Answer, access, ended.Token);
        try
        {
            share.Add(origin.BodyBytes);
            await Waking.RunAheadAsync(write(origin with { ReserveBytes = share.Add }, channel), sleep, time);
            channel.Answer.End(channel.IsAborted ? AnswerEnd.Failed(node.MaySpeak ? ApiErrors.Internal() : ApiErrors.Halted()) : AnswerEnd.Told);
        }
        catch (Exception fault)
        {
            var error = ErrorHandling.Translate(fault, node);
            if (error is null && !channel.Aborted.IsCancellationRequested)
                LogDefect(log, fault, channel.Id);
            channel.Fail(error ?? ApiErrors.Internal());
        }
        await ended.CancelAsync();
        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task StopOnRevocationAsync(DetachedAnswer answer, DoorAccess access, CancellationToken cancellationToken)
    {
        var (code, message) = await access.WaitForRefusalAsync(cancellationToken);
        answer.Stop(AnswerEnd.Failed(code, message));
    }

    [LoggerMessage(LogLevel.Error, "The detached answer {Id} failed")]
    private static partial void LogDefect(ILogger log, Exception fault, string id);
}
