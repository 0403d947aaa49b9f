using Mesh.Contracts.Requests;
using Mesh.Features.Responses;
using Mesh.Platform.Keys;
using Mesh.Serving.Requests;
using Router.Api.Detached;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>Joins a request for a response to its stored conversation.</summary>
internal sealed class ResponseAnswers(ResponseHistory history, ResponseStore store, AnswerBuffers buffers, TimeProvider time)
{
    /// <param name="id">Null: it gets one when it starts.</param>
    /// <returns>Answers it, with or without its client's connection.</returns>
    public async Task<Func<RequestOrigin, IReplyChannel, Task>> PrepareAsync(
        ResponseRequest request, string? id, Caller caller, Func<AnswerRequest, ReplyWriter> prepare, CancellationToken cancellationToken)
    {
        var owner = new ResponseOwner(caller);
        var past = await history.LoadAsync(request.PreviousId, owner, cancellationToken);
        var input = await history.ResolveAsync(request.Input, owner, cancellationToken);
        var hosted = new HostedItems([.. past.Items, .. input], readsAll: request.Hosted.HasWork, readsPassages: request.Hosted.Files is not null)
        {
            IncludesResults = request.IncludesResults,
        };
        var turns = Conversation.Turns(request.Instructions, hosted.Items);
        if (turns.Count == 0)
            throw ApiErrors.Invalid("input", "Invalid 'input': it is empty.", "empty_input");
        var chat = new AnswerInput.Chat("input", turns, Truncates: request.Truncate);
        var write = request.LacksSearch ? null : prepare(new(ItemIds.Prefix, chat, request.Settings)
        {
            Id = id,
            LeavesOutImages = past.Items.Concat(input).Any(item => ItemImages.HasNote(item.Source)),
            Parts = Conversation.Parts(request.Instructions, hosted.Items),
            Hosted = request.Hosted with { Approvals = hosted.Approvals },
        });
        return (origin, channel) =>
        {
            var format = new ResponsesFormat(request, input, past.Responses, hosted, owner, store, new(origin.ReserveBytes), time)
            {
                Detached = (channel as DetachedChannel)?.Answer,
            };
            return write?.Invoke(origin, format, channel) ?? format.SendFailedSearchAsync(channel, buffers);
        };
    }
}
