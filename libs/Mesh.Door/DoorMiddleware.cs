using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Yarp.ReverseProxy.Forwarder;

namespace Mesh.Door;

/// <summary>Decides who answers a request at a machine's door: the home, or the router that comes next in the pipeline.</summary>
/// <param name="machine">Null: nothing comes next.</param>
internal sealed class DoorMiddleware(DoorForwarder gateways, DoorCallers callers, TimeProvider time, IDoorMachine? machine) : IDisposable
{
    private readonly HomeWatch _home = new(gateways.Failover, time, machine);
    private readonly DoorMemory _memory = new();
    private readonly LocalAnswers _local = new();
    private readonly CancellationTokenSource _closed = new(Timeout.InfiniteTimeSpan, time);
    private RecordCourier? _courier;

    /// <summary>Before the first request.</summary>
    public void Carry(IAloneRecords records) => _courier = new(records, gateways, _home, _closed.Token);

    public Task InvokeAsync(HttpContext context, RequestDelegate next) => callers.Mark(context) is var (code, message)
        ? DoorErrors.SendAsync(context, StatusCodes.Status403Forbidden, code, message)
        : ProtocolCheck.RefuseCommand(context) ?? AnswerAsync(context, next);

    /// <summary>Cuts off the requests that still run then. A router's host would wait much longer for them.</summary>
    public void CloseAfter(TimeSpan delay) => _closed.CancelAfter(delay);

    public void Dispose()
    {
        _home.Dispose();
        gateways.Dispose();
    }

    private async Task AnswerAsync(HttpContext context, RequestDelegate next)
    {
        await using var closing = _closed.Token.Register(context.Abort);
        using var memory = new DoorMemory.Share(_memory);
        var kept = machine is null ? null : new KeptRequest(context, next, machine, memory);
        if (!await DoorForwarder.AdmitAsync(context))
            return;
        context.Request.Headers.Remove(DoorJournal.Header);
        context.Request.Headers.Remove(HomeAttempt.Header);
        await (_courier?.BeforeAsync(context.Request) ?? Task.CompletedTask);
        try
        {
            await (kept?.KeepAsync() ?? Task.CompletedTask);
        }
        catch (IOException)
        {
            await gateways.ReportAsync(context, ForwarderError.RequestBodyClient);
            return;
        }
        if (kept is not null && (kept.IsOnlyHere || _local.AreAskedBy(context.Request)))
            await AnswerHereAsync(context, kept, _home.IsLost);
        else if (_home.IsLost)
            await AnswerHereAsync(context, kept!, isAlone: true);
        else if (new DoorExchange(context, gateways, _home, kept, memory) is var exchange && !await exchange.TryAnswerAsync())
            await AnswerHereAsync(context, kept!, isAlone: !exchange.IsLeftHere);
    }

    private Task AnswerHereAsync(HttpContext context, KeptRequest kept, bool isAlone)
    {
        _local.Watch(context.Response);
        return kept.AnswerAsync(new(isAlone));
    }
}
