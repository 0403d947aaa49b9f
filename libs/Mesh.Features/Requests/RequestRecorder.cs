using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Mesh.Features.Requests.Measuring;
using Mesh.Features.Requests.Running;
using Mesh.Features.Requests.Storage;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Features.Requests;

/// <summary>Gives each request a recording, and ends that before the client has the end of its answer.</summary>
/// <param name="outbox">Only a machine's local router has one.</param>
public sealed class RequestRecorder(
    RequestLog log, RequestMetrics metrics, RunningRequests running, ExpertDirectory experts, Residency residency, IMeshNode node, TimeProvider time,
    AloneOutbox? outbox = null) : IInferenceStage
{
    private readonly PromptHistory _history = new(time);

    public Task InvokeAsync(InferenceContext context, InferenceStep next)
    {
        var settings = context.Request.Settings;
        // The models of a trial have names that nobody else knows.
        if (settings.Kind is RequestKind.Preview or RequestKind.ReadAhead || context.TrialModels is not null)
            return next(context);
        var recording = Begin(context.Origin, settings.Model, settings.KeepAlive, settings.Kind);
        return RunAsync(recording, token => next(context with { Meter = recording, Cancellation = token }), context.Cancellation);
    }

    /// <param name="origin">Null: the mesh asks for itself.</param>
    /// <param name="kind">Null unless it asks for text.</param>
    public Recording Begin(RequestOrigin? origin, string model, TimeSpan? keepAlive, RequestKind? kind = null)
    {
        // A key means its own user, at a door too.
        var door = origin?.Identity.Kind == CredentialKind.Key ? null : origin?.Machine;
        var id = origin?.Home?.RequestId ?? origin?.RequestId;
        var blank = new RequestRecord(id ?? $"req_{Guid.NewGuid():n}", default, "")
        {
            RequestId = id,
            Key = door ?? origin?.Identity.Key?.Name,
            Door = door is not null,
            Alone = origin is { IsAlone: true },
            DoorId = origin?.Home?.Id ?? (door is null ? null : origin?.DoorId),
            Owner = origin?.Caller.Id ?? "",
            // Those have a limit of their own, so a batch pushes out no record of a person's request.
            Background = origin is { IsBatch: true },
        };
        var recording = new Recording(blank, origin?.ShowsId ?? true, Keep, experts, residency, _history, time)
        {
            Kind = kind,
            Home = blank.Alone ? origin?.Home : null,
            IsListed = origin is not null,
        };
        recording.Begin(model, keepAlive);
        return recording;
    }

    /// <summary>Lists the request among the running ones until its record is made.</summary>
    /// <param name="work">Its token is also cancelled when an admin cancels the request.</param>
    /// <param name="aborted">Cancelled when the client leaves.</param>
    public async Task RunAsync(Recording recording, Func<CancellationToken, Task> work, CancellationToken aborted)
    {
        using var entry = running.Add(recording, aborted);
        try
        {
            await work(entry.Cancellation);
            // An answer that was cancelled with its last token gets no normal end either.
            if (entry.IsCancelledByAdmin)
                throw new OperationCanceledException();
        }
        catch (Exception) when (entry.IsCancelledByAdmin)
        {
            // OpenAI's and Anthropic's SDKs would send it again after 408, 409, 429 or 5xx.
            var error = new HttpException(StatusCodes.Status499ClientClosedRequest, "An admin cancelled this request.", RunningRequest.CancelledCode);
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

    private void Keep(StoredRequest request)
    {
        log.Add(request);
        metrics.OnEnd(request.Record);
        if (request.Record.Alone)
            outbox?.OnAdded();
    }
}
