using System.Text;
using Mesh.Contracts.Images;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Texts;
using Mesh.Features.Tools.Calls;
using Mesh.Features.Tools.Grants;
using Mesh.Mcp;
using Mesh.Platform.Keys;
using Mesh.Pools.Metering;
using Mesh.Serving.Answers;
using Mesh.Serving.Hosted;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Mesh.Features.Tools.Loop;

/// <summary>Runs the calls of one request, each at most once and within the request's limits.</summary>
/// <param name="fingerprint">The same for each attempt of the request.</param>
/// <param name="mayStore">False: the request's texts must stay off the disk.</param>
public sealed class CallRunner(
    RequestOrigin origin, HostedRequest request, string fingerprint, ToolMenu menu, ContextRoom room, IAnswerSink sink, IRequestMeter? meter,
    IToolServers servers, ToolOffer offer, CallStore store, bool mayStore, FileSearch? files, TimeProvider time)
{
    public const int MaxCalls = 32;

    public const string NewSession = "[This call ran in a new session. What earlier calls had opened or set at this server is gone.]";

    /// <summary>No call begins after the request has spent so long in tools. Each call has a deadline of its own.</summary>
    public static readonly TimeSpan MaxTime = TimeSpan.FromMinutes(5);

    private readonly Caller _caller = origin.Caller;
    private readonly HashSet<string?> _calledBefore = [];
    private TimeSpan _spent;
    private int _calls, _searches, _lastNumber, _images;
    private long _imageBytes;

    /// <summary>A call has begun without an approval, so another attempt of the request would run it again.</summary>
    public bool HasRun { get; private set; }

    public bool HasFoundSources { get; private set; }

    public bool IsSpent => _calls >= Math.Min(MaxCalls, request.MaxCalls) || _spent >= MaxTime;

    /// <summary>The conversation also tells of sessions that ended with a restart, or that are at another router.</summary>
    public void NoteEarlierCalls(IReadOnlyList<ChatTurn> turns)
    {
        var answered = turns.Where(turn => !turn.Content.StartsWith(HostedCall.Refusal, StringComparison.Ordinal)).Select(turn => turn.CallId).ToHashSet();
        _calledBefore.UnionWith(turns.SelectMany(turn => turn.Calls).Where(call => answered.Contains(call.Id))
            .Select(call => menu.Sessions.Keys.FirstOrDefault(server => call.Name.StartsWith($"{server}__", StringComparison.Ordinal))));
    }

    /// <summary>Later sources get none of the numbers that these turns have used.</summary>
    public void NoteNumbers(IReadOnlyList<ChatTurn> turns)
    {
        if (request.Searches)
            _lastNumber = Math.Max(_lastNumber, Citations.LastNumberIn(turns));
    }

    /// <summary>Runs a call that the model has just made, or asks for its approval. The client is told of each change.</summary>
    /// <inheritdoc cref="ContextRoom.Fits"/>
    public async Task<HostedCall> RunAsync(HostedCall call, int sharers, CancellationToken cancellationToken)
    {
        call = call with { IsOverLimit = IsSpent || (call.IsSearch && _searches >= request.Search!.MaxUses), FirstNumber = _lastNumber + 1 };
        _calls++;
        if ((call.IsOverLimit ? "The limit of calls is reached. Answer with what you have." : FaultOf(call)) is { } fault)
            return await TellAsync(call.Fail(fault), cancellationToken);
        if (call.Status == CallStatus.Waiting)
        {
            await store.AddWaitingAsync(_caller, call, menu.Sessions[call.Server!].ServerId, cancellationToken);
            return await TellAsync(call, cancellationToken);
        }
        await TellAsync(call, cancellationToken);
        // It has no effects, so the request may be repeated.
        if (call.IsFileSearch)
            return await TellAsync(await SearchFilesAsync(call, sharers, cancellationToken), cancellationToken);
        if (!HasRun)
            await store.MarkAsync(_caller, fingerprint, cancellationToken);
        HasRun = true;
        return await TellAsync(Ended(call, await SendAsync(call, cancellationToken), sharers), cancellationToken);
    }

    /// <summary>Follows the user's answer to a call of an earlier request.</summary>
    /// <inheritdoc cref="ContextRoom.Fits"/>
    public async Task<HostedCall> AnswerAsync(HostedCall call, int sharers, CancellationToken cancellationToken) => await TellAsync(
        !request.Approvals.GetValueOrDefault(call.Id) ? call with { Status = CallStatus.Denied, Output = HostedCall.Refusal }
        : FaultOf(call) is { } fault ? call.Fail(fault)
        : Ended(call, await store.ClaimAsync(_caller, call, IdsOf(call), cancellationToken) ?? await SendApprovedAsync(call, cancellationToken), sharers),
        cancellationToken);

    private string?[] IdsOf(HostedCall call) => call.Server is null ? [null] : offer.IdsOf(menu.Sessions[call.Server]);

    private string? FaultOf(HostedCall call) => call switch
    {
        { IsSearch: true } when !offer.HasSearch(origin) => "The search is not available.",
        { IsSearch: true } => call.Query.Length is > 0 and <= SearchChoice.MaxQuery ? null
            : $"The query must have 1 to {SearchChoice.MaxQuery} characters.",
        { IsFileSearch: true, Round: > 0 } => call.Query.Length <= FileSearch.MaxQuery ? null
            : $"The query must have at most {FileSearch.MaxQuery} characters.",
        // A grant may have been revoked since the request began, or the server replaced.
        _ when call.Server is null || offer.SessionOf(origin, call.Server) != menu.Sessions[call.Server] => $"The tool {call.Name} is not available.",
        _ => CallArguments.AreWhole(Encoding.UTF8.GetBytes(call.Arguments)) ? null : "The arguments are not a JSON object.",
    };

    private async Task<HostedCall> SearchFilesAsync(HostedCall call, int sharers, CancellationToken cancellationToken)
    {
        using var phase = meter.Measure(RequestPhase.Tools);
        call = await files!.RunAsync(call, room, sharers, menu.Warnings, cancellationToken);
        _lastNumber += call.Sources.Count;
        return call;
    }

    private async Task<ToolResult> SendApprovedAsync(HostedCall call, CancellationToken cancellationToken)
    {
        var result = new ToolResult("This call was interrupted, and may have had its effect. It was not run again.", IsError: true);
        try
        {
            return result = await SendAsync(call, cancellationToken);
        }
        finally
        {
            // Without the stored result, a repeated approval still runs nothing.
            await store.EndAsync(_caller, call, result with { Images = [] }, mayStore).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<ToolResult> SendAsync(HostedCall call, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var began = time.GetTimestamp();
        using var phase = meter.Measure(RequestPhase.Tools);
        _searches += call.IsSearch ? 1 : 0;
        var result = await (call.IsSearch
            ? servers.SearchAsync(_caller.Id, new(call.Query) { Allowed = request.Search!.Allowed, Blocked = request.Search.Blocked }, cancellationToken)
            : servers.CallAsync(menu.Sessions[call.Server!], call.Tool, call.Arguments, cancellationToken));
        _spent += time.GetElapsedTime(began);
        if (result.Session != ToolSession.Replaced && !(result.Session == ToolSession.New && _calledBefore.Contains(call.Server)))
            return result;
        menu.Warnings.Add($"Your session at the tool server '{call.Server}' had ended, so the state of earlier calls is gone.");
        return result with { Text = $"{NewSession}\n{result.Text}" };
    }

    private HostedCall Ended(HostedCall call, ToolResult result, int sharers)
    {
        var (count, detail) = room.TakeImages(CountAllowed(result.Images), sharers);
        if (count < result.Images.Count)
            menu.Warnings.Add($"{result.Images.Count - count} of the images of {call.Name} are left out, because there is no room for them.");
        if (result.Warning is { } warning && !menu.Warnings.Contains(warning))
            menu.Warnings.Add(warning);
        List<SearchSource> found = !call.IsSearch ? []
            : [.. result.Sources.Take(request.Search!.Results).Select((source, i) => source with { Number = _lastNumber + i + 1 })];
        while (found.Count > 1 && !room.Fits(Whole(), sharers))
            found.RemoveAt(found.Count - 1);
        (_lastNumber, HasFoundSources) = (_lastNumber + found.Count, HasFoundSources || found.Count > 0);
        var text = room.Take(call.IsSearch && !result.IsError && Whole() is "" ? ToolResult.NothingFound : Whole(), sharers);
        call = result.IsError ? call.Fail(text) : call with { Status = CallStatus.Completed, Output = text, Sources = found };
        var content = ResultImages.Place(call.Output!, result.Images.Take(count), detail);
        return call with { Output = content.Text, Images = content.Images };

        string Whole() => string.Join(Citations.Gap, found.Select(Citations.Entry).Append(result.Text).Append(result.Warning).Where(part => part?.Length > 0));
    }

    /// <summary>The request holds its images until it ends, so they have the limits of those that a client sends.</summary>
    private int CountAllowed(IReadOnlyList<ToolImage> images) =>
        images.TakeWhile(image => ++_images <= ImageLimits.Count && (_imageBytes += image.Base64.Length) <= ImageLimits.RequestBytes).Count();

    private async Task<HostedCall> TellAsync(HostedCall call, CancellationToken cancellationToken)
    {
        if (call.Output is not null)
            await sink.WriteAsync(new AnswerEvent.Labelled(new(Label.External)), cancellationToken);
        await sink.WriteAsync(new AnswerEvent.Called(call), cancellationToken);
        return call;
    }
}
