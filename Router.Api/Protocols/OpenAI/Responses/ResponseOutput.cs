using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Mesh.Chat.Tools;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>The items of an answer, made of what a <see cref="CompletionChoice"/> has that is new.</summary>
/// <param name="events">Tells of everything that happens to them; null when nobody listens.</param>
internal sealed class ResponseOutput(ItemIds ids, ItemEvents? events)
{
    private readonly List<OutputItem> _items = [];
    private OutputItem? _open;

    public IReadOnlyList<OutputItem> Items => _items;

    public void Add(CompletionChoice choice)
    {
        if (!choice.Thought.IsEmpty)
            Add(choice.Thought, IsOpen(ItemKind.Reasoning) ? _open : Open(new(ItemKind.Reasoning, _items.Count, ids.Next("rs_"))));
        if (choice.Text.Length > 0 || (choice.Tokens.Count > 0 && IsOpen(ItemKind.Message)))
            Add(choice, IsOpen(ItemKind.Message) ? _open : Open(new(ItemKind.Message, _items.Count, ids.Next("msg_"))));
        foreach (var call in choice.Calls)
            if (call.HasNews)
                Add(call);
    }

    /// <summary>The whole answer to a request that is made for a hosted search. Its item has no place for a reason, so a message follows.</summary>
    public void FailSearch(string tool)
    {
        Open(new(ItemKind.Hosted, 0, ids.Next(tool == "web_search" ? "ws_" : "fs_")) { Search = tool });
        var message = Open(new(ItemKind.Message, 1, ids.Next("msg_")));
        Add(Encoding.UTF8.GetBytes($"No search was made: this server does not have the tool {tool}."), message);
        Close(ItemStatus.Completed);
    }

    /// <summary>True when the most tokens were reached.</summary>
    public bool IsIncomplete => _items.Exists(i => i.Status == ItemStatus.Incomplete);

    /// <summary>The answer has ended; one that said nothing is an empty message.</summary>
    public void Close(FinishReason reason)
    {
        if (_items.Count == 0)
            Open(new(ItemKind.Message, 0, ids.Next("msg_")));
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
        events?.Closed(_open);
        _open = null;
    }
}
