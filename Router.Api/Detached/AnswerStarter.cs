using System.Diagnostics;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Router.Api.Http;
using Router.Api.Http.Errors;
using Router.Api.Http.Json;
using Router.Api.Http.Security;

namespace Router.Api.Detached;

/// <summary>Moves the rest of a request into a <see cref="DetachedAnswer"/>, with the middleware that must last as long as its work.</summary>
/// <param name="record">The middleware that records a request, and lets an admin cancel it.</param>
internal sealed partial class AnswerStarter(
    Func<HttpContext, RequestDelegate, Task> record, OwnAnswers own, IMeshNode node, NodeSleep sleep, IServiceProvider services, TimeProvider time,
    ILogger<ErrorHandling> log)
{
    /// <summary>So long a refusal keeps its status. Then the client gets the id, also if the model is still loading.</summary>
    public static readonly TimeSpan RefusalTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns at the first event, or after <paramref name="maxWait"/>. A client that leaves before that takes the answer with it.</summary>
    /// <param name="write">Streams server-sent events. It must use the context that it gets, and no other.</param>
    /// <param name="isStored">See <see cref="DetachedAnswer"/>.</param>
    /// <returns>Null: the caller has too many.</returns>
    /// <exception cref="ApiException">The request was refused before that.</exception>
    public async Task<DetachedAnswer?> TryStartAsync(HttpContext context, string id, TimeSpan maxWait, RequestDelegate write, bool isStored = true)
    {
        DetachedContext detached = null!;
        var (caller, access, activity) = (Caller.Of(context), AccessOf(context), Activity.Current);
        var answer = own.TryStart(id, caller.Ids, caller.Id, isStored, answer =>
        {
            detached = new(context, answer, services);
            return () => RunAsync(answer, detached, access, activity, write);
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
                throw (detached.HasStarted ? ErrorBody.SentTo(detached.Context) : null) ?? new(ErrorKind.Unavailable, error.Message, code: error.Code);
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

    private async Task RunAsync(DetachedAnswer answer, DetachedContext detached, DoorAccess? access, Activity? activity, RequestDelegate write)
    {
        var context = services.GetRequiredService<IHttpContextAccessor>().HttpContext = detached.Context;
        Activity.Current = activity is { IsStopped: false } ? activity : null;
        try
        {
            await Waking.RunAheadAsync(context, new ErrorHandling(ServeAsync, node, log).InvokeAsync, sleep, time);
            answer.End(ErrorBody.SentTo(context) is { } error ? AnswerEnd.Failed(error) : detached.IsAborted ? CutOff(access) : AnswerEnd.Told);
        }
        catch (Exception fault)
        {
            if (fault is not ApiException)
                LogDefect(log, fault, answer.Id);
            answer.End(AnswerEnd.Failed(fault as ApiException ?? ApiErrors.Internal()));
        }
        await detached.CompleteAsync();

        async Task ServeAsync(HttpContext _)
        {
            // The request's text is kept for as long as the work.
            BodyBudget.ShareOf(context).GrowTo(context.Request.ContentLength ?? 0);
            if (access is null)
                await record(context, write);
            else if (await access.ServeAsync(context, _ => record(context, write)) is var (code, message))
                throw new HttpException(StatusCodes.Status403Forbidden, message, code);
        }
    }

    private AnswerEnd CutOff(DoorAccess? access) =>
        access?.Refusal is var (code, message) ? AnswerEnd.Failed(code, message) : AnswerEnd.Failed(node.MaySpeak ? ApiErrors.Internal() : ApiErrors.Halted());

    [LoggerMessage(LogLevel.Error, "The detached answer {Id} failed")]
    private static partial void LogDefect(ILogger log, Exception fault, string id);
}
