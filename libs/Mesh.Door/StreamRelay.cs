using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http.Doors;
using Microsoft.AspNetCore.Http.Features;

namespace Mesh.Door;

/// <summary>Passes the home's stream on. If the home is lost, this machine goes on with it, or else it ends with an error event.</summary>
internal sealed class StreamRelay(HttpContext context, KeptRequest? request, DoorMemory.Share memory)
{
    private const string Broke = "The connection to the mesh broke during the answer.";
    private const string Retry = "Please try again.";

    // Taken now, because the context is the router's while it continues the stream.
    private readonly ClientStream _client = new(context.Response.Body, context.Request.Path, context.RequestAborted);
    private readonly PathString _path = context.Request.Path;
    private readonly CancellationToken _aborted = context.RequestAborted;
    private readonly HomeAttempt _attempt = context.Features.GetRequiredFeature<HomeAttempt>();

    /// <summary>Null: the home sends none, or there was no room for all.</summary>
    private List<byte[]>? _marks;

    /// <param name="home">Has read its first batch.</param>
    /// <param name="leave">Cancels the home's answer.</param>
    public async Task RunAsync(ResponseReader home, HomeWait wait, CancellationTokenSource leave)
    {
        _marks = home.HasMarks ? [] : null;
        _attempt.RequestId = context.Response.Headers["x-request-id"];
        var fault = await CopyAsync(home, _attempt);
        if (fault is null && home.Error is null)
            return;
        await leave.CancelAsync();
        var isLost = (fault is not null || home.Code == ApiErrors.ShuttingDown) && await wait.IsLostAsync(fault, home.Code);
        if (_marks is not null && request is not null && (isLost ? request.CanBeAnswered : request.IsLeftToThisMachine(home.Code)))
        {
            if (await ResumeAsync(request, new(IsAlone: isLost, _marks)) is { } reason)
                await _client.FailAsync($"{Broke} This machine cannot continue it. {reason}");
        }
        else if (fault is null)
            await _client.SendAsync(home.Batch);
        else if (wait.IsRefused || home.IsDetached)   // an error event would say that the answer has failed
            context.Abort();
        else
            await _client.FailAsync($"{Broke} {Retry}");
    }

    /// <returns>Why it has failed, if it has.</returns>
    private async Task<string?> ResumeAsync(KeptRequest kept, OwnDoorRequest call)
    {
        await using var captured = new CapturedResponse(context);
        try
        {
            using var response = await captured.StartAsync(() => kept.AnswerAsync(call), _aborted);
            var rest = new ResponseReader(response, _path, null, _aborted);
            await rest.ReadAsync();
            if (!response.IsSuccessStatusCode || !call.IsResumed)
                return RouterErrors.MessageOf(rest.Batch.Span) ?? Retry;
            return await CopyAsync(rest, null) is null ? rest.Error : Retry;
        }
        catch (Exception fault) when (ResponseReader.IsBreak(fault))
        {
            return Retry;
        }
    }

    /// <summary>Stops before a batch with an error event.</summary>
    /// <param name="attempt">Set for the home's stream.</param>
    /// <returns>What broke the stream, if anything did.</returns>
    private async Task<Exception?> CopyAsync(ResponseReader reader, HomeAttempt? attempt)
    {
        while (reader.Error is null)
        {
            await _client.SendAsync(reader.Batch);
            attempt?.OnEvents();
            if (reader.IsLast)
                break;
            if (reader.Mark is { } mark && _marks is not null && memory.TryTake(mark.Length))
                _marks.Add(mark);
            else
                _marks = null;
            try
            {
                await reader.ReadAsync();
            }
            catch (Exception fault) when (ResponseReader.IsBreak(fault))
            {
                _aborted.ThrowIfCancellationRequested();
                return fault;
            }
        }
        return null;
    }
}
