using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Serving.Answers;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Writing;

namespace Router.Api.Features.Audits;

/// <summary>A format whose answers come with a receipt: in the body's <c>mesh</c>, and in a stream of chat or text as an event before the end.</summary>
internal sealed class ReceiptFormat(ICompletionFormat format, ReceiptDesk receipts) : ICompletionFormat
{
    public void Begin(EventStream events, Completion completion) => format.Begin(events, completion);

    public void Open(EventStream events, Completion completion, CompletionChoice choice) => format.Open(events, completion, choice);

    public void Add(EventStream events, Completion completion, CompletionChoice choice) => format.Add(events, completion, choice);

    public void TakeBack(EventStream events, Completion completion, CompletionChoice choice, Withdrawal withdrawal) => format.TakeBack(events, completion, choice, withdrawal);

    public void Close(EventStream events, Completion completion, CompletionChoice choice) => format.Close(events, completion, choice);

    public async ValueTask CompleteAsync(Completion completion, CancellationToken cancellationToken)
    {
        await format.CompleteAsync(completion, cancellationToken);
        completion.Receipt = (await receipts.MakeAsync(completion, cancellationToken))?.ToJson();
    }

    public void End(EventStream events, Completion completion) => format.End(events, completion);

    public void Fail(EventStream events, Completion completion, ApiException error) => format.Fail(events, completion, error);

    public void WriteWhole(Utf8JsonWriter json, Completion completion) => format.WriteWhole(json, completion);
}
