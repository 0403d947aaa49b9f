using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Features;
using Mesh.Features.Detached;
using Mesh.Features.Images;
using Mesh.Features.Responses;
using Mesh.Serving.Answers;
using Mesh.Store;
using Router.Api.Detached;
using Router.Api.Http.Errors;
using Router.Api.Http.Json;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>One response, whole or as events, kept in the store before its end is told.</summary>
/// <param name="input">The items that were sent for it.</param>
/// <param name="before">The responses it goes on from.</param>
internal sealed class ResponsesFormat(
    ResponseRequest request, IReadOnlyList<ConversationItem> input, IReadOnlyList<string> before, HostedItems hosted, ResponseOwner owner,
    ResponseStore store, ImageAllowance allowance, TimeProvider time) : AnswerFormat
{
    private (string Id, long Created) _head;
    private ItemIds _ids = null!;
    private ResponseOutput _output = null!;
    private ItemEvents? _events;
    private IReadOnlyList<JsonElement> _input = [];
    private long? _endedAt;

    /// <summary>Codex knows a prompt that is too long only by the event <c>response.failed</c>.</summary>
    public override bool StreamsOverflow => Detached is null;

    /// <summary>Set for a response with <c>background</c>. It gives the id.</summary>
    public DetachedAnswer? Detached { get; init; }

    public override TimeSpan FirstKeepAlive => Detached is null ? KeepAlive.Interval : AnswerStarter.RefusalTimeout;

    public override void Accept(EventStream events)
    {
        if (Detached is not null)
            Create(events, Detached.Id, Detached.Began.ToUnixTimeSeconds(), null);
    }

    public override void Begin(EventStream events, Completion completion)
    {
        if (_events is null)
            Create(events, completion.Id, completion.Created, completion);
        _events.Completion = completion;
        // Codex counts only events as signs of life, not comments.
        events.Ping = () => _events.Write("response.in_progress", json => Write(json, completion, isOver: false));
        events.Ping();
    }

    public override void Progress(EventStream events, Completion completion, CompletionChoice choice, PromptProgress progress) =>
        _events!.Write("response.in_progress", json =>
        {
            Write(json, completion, isOver: false);
            WriteProgress(json, progress);
        });

    public override void Add(EventStream events, Completion completion, CompletionChoice choice)
    {
        _events!.Completion = completion;
        _output.Add(choice);
    }

    public override void Step(EventStream events, Completion completion, AnswerEvent.ToolStep step) => _output.Add(step);

    public override void Close(EventStream events, Completion completion, CompletionChoice choice) => _output.Close(choice.Finish);

    public override async ValueTask CompleteAsync(Completion completion, CancellationToken cancellationToken)
    {
        if (!completion.Settings.Stream)
        {
            Start(completion.Id, completion.Created, null);
            foreach (var step in Tools.With(completion.Choices[0]))
                if (step is AnswerEvent.RoundEnded(var choice))
                    _output.Add(choice);
                else
                    _output.Add(step);
            _output.Close(completion.Choices[0].Finish);
        }
        await StoreAsync(completion, cancellationToken);
    }

    /// <summary>Answers in place of a model, which would invent what the search has found.</summary>
    public async Task SendFailedSearchAsync(IReplyChannel channel, AnswerBuffers buffers)
    {
        using var buffer = buffers.Whole(channel, StreamType, CancellationToken.None);
        using var stream = request.Settings.Stream ? new EventStream(buffer.Writer, StreamType) : null;
        var events = stream is null ? null : new ItemEvents(stream);
        Start(Detached?.Id ?? ItemIds.NewResponse(), time.GetUtcNow().ToUnixTimeSeconds(), events);
        events?.Write("response.created", json => Write(json, null, isOver: false));
        events?.Write("response.in_progress", json => Write(json, null, isOver: false));
        _output.FailSearch();
        await StoreAsync(null, channel.Aborted);
        events?.Write("response.completed", json => Write(json, null, isOver: true));
        await buffer.Writer.CompleteAsync();
        await (stream is null ? buffers.SendWholeAsync(channel, json => Write(json, null, isOver: true), CancellationToken.None) : buffer.SendAsync());
    }

    private async ValueTask StoreAsync(Completion? completion, CancellationToken cancellationToken)
    {
        _endedAt = time.GetUtcNow().ToUnixTimeSeconds();
        if (!request.Store || Detached?.TryCommit() == false)
            return;
        try
        {
            var images = await ResponseImages.CollectAsync(input, allowance, cancellationToken);
            // A stored copy of a memory would outlive its deletion.
            var response = new StoredResponse(owner.Name, before, _input, WithoutNote(MemoryNotes.Used, () => ToElement(json => Write(json, completion, isOver: true))))
            {
                KeyFingerprint = owner.Caller.Fingerprint,
                Images = images.Count > 0 ? images.ConvertAll(image => image.Place) : null,
            };
            await store.SaveAsync(_head.Id, response, images.ConvertAll(image => image.Json), cancellationToken);
        }
        catch (Exception e) when (e is StateStoreException or ImageException)
        {
            var message = $"The response cannot be stored. {e.Message} To get an answer anyway, send 'store': false.";
            throw new ApiException(ErrorKind.Unavailable, message, code: "state_unavailable") { RetryAfter = TimeSpan.FromSeconds(5) };
        }
    }

    public override void End(EventStream events, Completion completion) =>
        _events!.Write(_output.IsIncomplete ? "response.incomplete" : "response.completed", json => Write(json, completion, isOver: true));

    public override void Fail(EventStream events, ApiException error)
    {
        if (_events is not null)
            _events.Write("response.failed", json =>
                ResponseJson.Write(json, _head, _events.Completion, this, request, _output, isOver: true, isStored: false, null, error));
        else
            WriteError(events, error);
    }

    public override void WriteWhole(Utf8JsonWriter json, Completion completion) => Write(json, completion, isOver: true);

    /// <summary>The event for a failure before there is a response. OpenAI documents the fields at the top, and its clients throw for those under <c>error</c>.</summary>
    private static void WriteError(EventStream events, ApiException error)
    {
        var json = events.Begin("error"u8);
        json.WriteStartObject();
        json.WriteString(Names.Type, Names.Error);
        json.WriteNumber(ResponseNames.SequenceNumber, 0);
        json.WriteString(Names.Code, error.Code);
        json.WriteString(Names.Message, error.Message);
        json.WriteString(Names.Param, error.Parameter);
        ErrorBody.WriteField(json, error);
        json.WriteEndObject();
        events.End();
    }

    [MemberNotNull(nameof(_events))]
    private void Create(EventStream events, string id, long created, Completion? completion)
    {
        Start(id, created, _events = new(events));
        _events.Write("response.created", json => Write(json, completion, isOver: false));
    }

    private void Start(string id, long created, ItemEvents? events)
    {
        (_head, _ids) = ((id, created), new(id));
        _input = [.. input.Select(item => ToElement(json => item.Write(json, _ids.Next(item.IdPrefix))))];
        _output = new(_ids, hosted, events, Tools.Earlier);
    }

    private void Write(Utf8JsonWriter json, Completion? completion, bool isOver) =>
        ResponseJson.Write(json, _head, completion, this, request, _output, isOver, request.Store, isOver ? _endedAt : null, null);

    private static JsonElement ToElement(Action<Utf8JsonWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = Writers.Create(bytes))
            write(json);
        using var document = JsonDocument.Parse(bytes.WrittenMemory);
        return document.RootElement.Clone();
    }
}
