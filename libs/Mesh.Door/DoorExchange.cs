using Mesh.Contracts;
using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http.Doors;

namespace Mesh.Door;

/// <summary>Sends one request to the home, and watches the home while it answers.</summary>
/// <param name="kept">Null: no router is behind the door.</param>
internal sealed class DoorExchange(HttpContext context, DoorForwarder gateways, HomeWatch home, KeptRequest? kept, DoorMemory.Share memory)
    : HttpMessageHandler
{
    private readonly CancellationTokenSource _leave = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);

    /// <summary>Sends the body of the home's response. Null: the response's content can simply be copied.</summary>
    private Func<Task>? _sendBody;
    private bool _isLost;

    /// <inheritdoc cref="KeptRequest.IsLeftToThisMachine"/>
    public bool IsLeftHere { get; private set; }

    /// <summary>Call it once. It disposes the exchange.</summary>
    /// <returns>False: the home is lost or <see cref="IsLeftHere"/>, the client has had nothing, and the local router can be asked.</returns>
    public async Task<bool> TryAnswerAsync()
    {
        using var client = new HttpMessageInvoker(this);
        var error = await gateways.SendAsync(context, new Transform(context.Request, this), client);
        if ((_isLost || IsLeftHere) && kept is { Body.IsSpent: false })
            return false;
        await gateways.ReportAsync(context, error);
        return true;
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var response = await AskHomeAsync(request, cancellationToken);
        if (kept is not null && _sendBody is null)
            await kept.AddModelsAsync(response, cancellationToken);
        return response;
    }

    protected override void Dispose(bool disposing)
    {
        _leave.Cancel();
        _leave.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>Reads the first batch too. Until the client has that, this machine can still answer from the start.</summary>
    private async Task<HttpResponseMessage> AskHomeAsync(HttpRequestMessage message, CancellationToken cancellationToken)
    {
        await using var timeout = cancellationToken.Register(_leave.Cancel);
        message.Headers.Add(MeshProtocol.Header, MeshProtocol.Text);
        if (kept is { Body.IsWhole: true })
            message.Headers.Add(DoorJournal.Header, DoorJournal.Version);
        var attempt = new HomeAttempt(home.Time);
        context.Features.Set(attempt);
        message.Headers.Add(HomeAttempt.Header, attempt.Id);
        ResponseReader? passed = null;
        var wait = new HomeWait(home, message, () => passed is not { IsBound: true } && kept is { CanBeAnswered: true }, context.RequestAborted);
        var sending = SendHomeAsync(message);
        try
        {
            var response = await wait.ForAsync(sending);
            var reader = new ResponseReader(response, context.Request.Path, wait, _leave.Token);
            await reader.ReadAsync();
            if (kept is not null && RouterErrors.AbsenceOf(response) is { } absence
                && await wait.IsLostAsync(null, absence) && !kept.Body.IsSpent)
                throw new HttpRequestException(HttpRequestError.ConnectionError, "The home's router is away.");
            if (IsLeftHere = kept?.IsLeftToThisMachine(RouterErrors.CodeOf(response) ?? reader.Code) == true)
                throw new HttpRequestException("The home has no replica.");
            passed = reader;
            PassOn(response, reader, wait);
            return response;
        }
        catch (Exception fault) when (kept is not null && ResponseReader.IsBreak(fault) && !cancellationToken.IsCancellationRequested)
        {
            _isLost = !IsLeftHere && await wait.IsLostAsync(fault);
            await _leave.CancelAsync();
            await Task.WhenAny(sending);   // the upload must end before the router reads the body
            throw;
        }
    }

    private async Task<HttpResponseMessage> SendHomeAsync(HttpRequestMessage message)
    {
        var left = _leave.Token;
        var response = await gateways.Client.SendAsync(message, left);
        left.Register(response.Content.Dispose);   // also if it comes too late
        return response;
    }

    private void PassOn(HttpResponseMessage response, ResponseReader reader, HomeWait wait)
    {
        response.Headers.Remove(DoorJournal.Header);
        if (reader.IsStream)
            _sendBody = () => new StreamRelay(context, kept, memory).RunAsync(reader, wait, _leave);
        else if (!reader.IsLast)
            _sendBody = () => CopyAsync(reader);
        else
        {
            var headers = response.Content.Headers;
            response.Content = new ReadOnlyMemoryContent(reader.Batch);
            foreach (var (name, values) in headers.NonValidated)
                response.Content.Headers.TryAddWithoutValidation(name, values);
        }
    }

    private async Task CopyAsync(ResponseReader document)
    {
        await context.Response.Body.WriteAsync(document.Batch, context.RequestAborted);
        while (!document.IsLast)
        {
            await document.ReadAsync();
            await context.Response.Body.WriteAsync(document.Batch, context.RequestAborted);
        }
    }

    private sealed class Transform(HttpRequest request, DoorExchange exchange) : DoorTransform(request.Path, request.Host.ToUriComponent(), proof: null)
    {
        public override async ValueTask<bool> TransformResponseAsync(
            HttpContext context, HttpResponseMessage? response, CancellationToken cancellationToken)
        {
            var copies = await base.TransformResponseAsync(context, response, cancellationToken);
            if (response is null || exchange._sendBody is not { } send)
                return copies;
            try
            {
                await send();
            }
            catch (Exception)
            {
                context.Abort();   // nobody may take half a body for complete
            }
            return false;
        }
    }
}
