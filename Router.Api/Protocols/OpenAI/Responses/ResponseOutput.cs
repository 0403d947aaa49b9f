using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;
using Mesh.Serving.Hosted;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>The items of an answer, made of what a <see cref="CompletionChoice"/> has that is new.</summary>
/// <param name="events">Tells of everything that happens to them; null when nobody listens.</param>
/// <param name="earlier">The sources of the conversation before this answer.</param>
internal sealed class ResponseOutput(ItemIds ids, HostedItems hosted, ItemEvents? events, IEnumerable<SearchSource> earlier)
{
    private readonly List<OutputItem> _items = [];
    private readonly List<SearchSource> _sources = [.. earlier];
    private OutputItem? _open;

    public IReadOnlyList<OutputItem> Items => _items;

    public void Add(CompletionChoice choice)
    {
        if (!choice.Thought.IsEmpty)
            Add(choice.Thought, IsOpen(ItemKind.Reasoning) ? _open : Open(new(ItemKind.Reasoning, _items.Count, ids.Next("rs_"))));
        if (choice.Text.Length > 0 || (choice.Tokens.Count > 0 && IsOpen(ItemKind.Message)))
            Add(choice, IsOpen(ItemKind.Message) ? _open : Open(new(ItemKind.Message, _items.Count, ids.Next("msg_"))));
        foreach (var call in choice.Calls)
            if (call.HasNews && !call.IsHosted)
                Add(call);
    }

    /// <summary>A refused call has no item, and a server is listed once in a conversation.</summary>
    public void Add(AnswerEvent.ToolStep step)
    {
        if (step is AnswerEvent.Carried(var carried))
            _sources.AddRange(carried);
        if (step is AnswerEvent.RoundEnded or AnswerEvent.Carried or AnswerEvent.Called({ Status: CallStatus.Denied })
            || (step is AnswerEvent.Listed { Error: null } list && hosted.Listed.Contains(list.Server)))
            return;
        var call = (step as AnswerEvent.Called)?.Call;
        // Only a running call stays open, and the next step is its end.
        if (_open?.Step is null)
            Open(new(ItemKind.Hosted, _items.Count, HostedItems.IdOf(step, ids)) { Step = step, Hosted = hosted });
        _open!.Step = step;
        _sources.AddRange(call?.Sources ?? []);
        if (call?.Status != CallStatus.Running)
            Close(ItemStatus.Completed);
    }

    /// <summary>The whole answer to a request that is made for a hosted search. Its item has no place for a reason, so a message follows.</summary>
    public void FailSearch()
    {
        Open(new(ItemKind.Hosted, 0, ids.Next("ws_")) { IsFailedSearch = true });
        var message = Open(new(ItemKind.Message, 1, ids.Next("msg_")));
        Add(Encoding.UTF8.GetBytes($"No search was made: this server does not have the tool {SearchChoice.Name}."), message);
        Close(ItemStatus.Completed);
    }

    /// <summary>True when the most tokens were reached.</summary>
    public bool IsIncomplete => _items.Exists(i => i.Status == ItemStatus.Incomplete);

    /// <summary>The answer has ended; one that said nothing is an empty message.</summary>
    public void Close(FinishReason reason)
    {
        if (_open is null && (reason == FinishReason.Length || !_items.Exists(item => item.Step is AnswerEvent.Called || item.Call is not null)))
            Open(new(ItemKind.Message, _items.Count, ids.Next("msg_")));
        Close(reason == FinishReason.Length ? ItemStatus.Incomplete : ItemStatus.Completed);
    }

    [MemberNotNullWhen(true, nameof(_open))]
    private bool IsOpen(ItemKind kind) => _open?.Kind == kind;

    private void Add(ReadOnlySpan<byte> text, OutputItem item)
    {
        item.Text.Write(text);
        events?.Added(item, text, []);
    }

    private void Add(CompletionChoice choice, OutputItem message)
    {
        message.Text.Write(choice.Text);
        // The tokens of calls are their markup: the answer lists those of its text.
        ListedToken[] tokens = choice.Calls.Count == 0 ? [.. choice.Tokens] : TokensBefore(Encoding.UTF8.GetString(message.Text.WrittenSpan).EnumerateRunes().Count());
        message.Tokens.AddRange(tokens);
        events?.Added(message, choice.Text, tokens);

        ListedToken[] TokensBefore(int offset) => [.. choice.Tokens.Where(t => t.TextOffset < offset)];
    }

    private void Add(ToolCall call)
    {
        var item = _open?.Call?.Id == call.Id ? _open : Open(new(ItemKind.FunctionCall, _items.Count, ids.Next(call.IsCustom ? "ctc_" : "fc_"), call));
        if (call.Arguments.IsEmpty)
            return;
        Add(call.Arguments, item);
    }

    private OutputItem Open(OutputItem item)
    {
        Close(ItemStatus.Completed);
        _items.Add(item);
        events?.Opened(item);
        return _open = item;
    }

    private void Close(ItemStatus status)
    {
        if (_open is null)
            return;
        _open.Status = status;
        if (_open.Kind == ItemKind.Message && _sources.Count > 0)
            _open.Citations.AddRange(Citations.In(Encoding.UTF8.GetString(_open.Text.WrittenSpan), _sources));
        events?.Closed(_open);
        _open = null;
    }
}
