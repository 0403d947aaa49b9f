using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Metering;
using Mesh.Serving.Requests;
using Router.Api.Features.Requests.Measuring;
using Router.Api.Features.Requests.Running;
using Router.Api.Features.Requests.Storage;
using Router.Api.Http.Live;
using Router.Api.Http.Security;

namespace Router.Api.Features.Requests;

/// <summary>Gives each request a recording, and ends that before the client has the end of its answer.</summary>
/// <param name="outbox">Only a machine's local router has one.</param>
internal sealed class RequestRecorder(
    RequestLog log, RequestMetrics metrics, RunningRequests running, ExpertDirectory experts, Residency residency, IMeshNode node, TimeProvider time,
    AloneOutbox? outbox = null) : IAnswerRecorder
{
    private readonly PromptHistory _history = new(time);

    /// <summary>A middleware, behind the authentication.</summary>
    public Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (!HttpMethods.IsPost(context.Request.Method))
            return next(context);
        var recording = Create(context);
        context.Features.Set<IRequestMeter>(recording);
        context.Response.OnStarting(() =>
        {
            // Only text is sent before all of it is computed.
            if (recording.Kind is null)
                recording.End(null, hasLeft: false);
            return Task.CompletedTask;
        });
        return running.FollowAsync(context, recording, cancellation => RunAsync(recording, () => next(context), cancellation, context.RequestAborted));
    }

    public Task RecordAsync(HttpContext? context, AnswerRequest request, Func<IRequestMeter?, Task> answer)
    {
        if (request.Settings.Kind == RequestKind.Preview)
            return answer(null);
        var recording = context?.Features.Get<IRequestMeter>() as Recording ?? Create(context);
        // All rounds of a request with tools are one record, which the loop has begun.
        if (request.Round is not null)
            return answer(recording);
        recording.Kind = request.Settings.Kind;
        recording.Begin(request.Settings.Model, request.Settings.KeepAlive);
        var cancellation = context?.Features.Get<RequestCancellation>();
        return RunAsync(recording, async () =>
        {
            await answer(recording);
            // An answer that was cancelled with its last token gets no normal end either.
            if (cancellation is { IsByAdmin: true })
                throw new OperationCanceledException();
        }, cancellation, context?.RequestAborted ?? default);
    }

    private async Task RunAsync(Recording recording, Func<Task> work, RequestCancellation? cancellation, CancellationToken aborted)
    {
        try
        {
            await work();
        }
        catch (Exception) when (cancellation is { IsByAdmin: true })
        {
            var error = RequestCancellation.Error();
            recording.End(error, hasLeft: false);
            throw error;
        }
        catch (Exception fault)
        {
            var error = fault switch
            {
                _ when aborted.IsCancellationRequested => null,
                OperationCanceledException or ApiException { Code: ApiErrors.NoneReady } when !node.MaySpeak => ApiErrors.Halted(),
                OperationCanceledException => null,
                _ => fault as ApiException ?? ApiErrors.Internal(),
            };
            recording.End(error, hasLeft: error is null);
            throw;
        }
        recording.End(null, hasLeft: false);
    }

    private Recording Create(HttpContext? context)
    {
        var (id, door) = context is null ? default : ((string?)context.Response.Headers["x-request-id"], DoorRequests.MachineOf(context));
        // A key means its own user, at a door too.
        door = door is not null && MeshIdentity.Of(context!)?.Kind == CredentialKind.Key ? null : door;
        var (own, home) = (Carried<OwnDoorRequest>(context), Carried<HomeAttempt>(context));
        var doorId = home?.Id ?? (door is null ? null : (string?)context!.Request.Headers[HomeAttempt.Header]);
        id = home?.RequestId ?? id;
        var blank = new RequestRecord(id ?? $"req_{Guid.NewGuid():n}", default, "")
        {
            RequestId = id,
            Key = context is null ? null : door ?? Authentication.KeyName(context),
            Door = door is not null,
            Alone = own is { IsAlone: true },
            DoorId = Guid.TryParseExact(doorId, "n", out var valid) ? $"{valid:n}" : null,
            Owner = context is null ? "" : Caller.Of(context).Id,
        };
        return new(blank, context?.Request.Path.StartsWithSegments("/v1") ?? true, Keep, experts, residency, _history, time)
        {
            Home = blank.Alone ? home : null,
        };
    }

    /// <summary>A detached answer gets a request's items, but not its features.</summary>
    private static T? Carried<T>(HttpContext? context) where T : class =>
        (T?)(context?.Features.Get<T>() is { } feature ? context.Items[typeof(T)] = feature : context?.Items[typeof(T)]);

    private void Keep(StoredRequest request)
    {
        log.Add(request);
        metrics.OnEnd(request.Record);
        if (request.Record.Alone)
            outbox?.OnAdded();
    }
}
