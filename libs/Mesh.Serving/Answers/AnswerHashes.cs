using System.Runtime.InteropServices;
using System.Text.Json;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Router.Api.Features.Labels;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Writing;

namespace Mesh.Serving.Answers;

/// <summary>A format that also remembers what it hands on, by hashes: clients send answers back, and their labels have to be known then.</summary>
/// <param name="before">The last value of the request that is no answer.</param>
internal sealed class LabelledFormat(ICompletionFormat format, AnswerLabels answers, string? before) : ICompletionFormat
{
    private const int Text = -1;

    /// <summary>Of each answer's text, and of the arguments of each of its calls.</summary>
    private readonly SortedDictionary<(int Choice, int Call), ValueHash> _values = [];

    /// <summary>The same in UTF-8, where a stream may take back what it said.</summary>
    private readonly Dictionary<(int Choice, int Call), List<byte>> _texts = [];

    public void Begin(EventStream events, Completion completion) => format.Begin(events, completion);

    public void Open(EventStream events, Completion completion, CompletionChoice choice) => format.Open(events, completion, choice);

    public void Add(EventStream events, Completion completion, CompletionChoice choice)
    {
        Append(completion, choice);
        format.Add(events, completion, choice);
    }

    public void TakeBack(EventStream events, Completion completion, CompletionChoice choice, Withdrawal withdrawal)
    {
        Shorten((choice.Index, Text), withdrawal.Characters);
        foreach (var call in withdrawal.Calls)
            Shorten((choice.Index, call.Index), call.IsWhole ? int.MaxValue : call.Characters);
        format.TakeBack(events, completion, choice, withdrawal);
    }

    public void Close(EventStream events, Completion completion, CompletionChoice choice) => format.Close(events, completion, choice);

    public ValueTask CompleteAsync(Completion completion, CancellationToken cancellationToken)
    {
        if (!completion.Settings.Stream)
            foreach (var choice in completion.Choices)
                Append(completion, choice);
        foreach (var (value, text) in _texts)
            HashOf(value).Append(CollectionsMarshal.AsSpan(text));
        if (completion.Settings.Background)
            return format.CompleteAsync(completion, cancellationToken);   // nobody sends them back, and there are many
        var label = completion.Label!;
        var reason = label.Override is { } used ? $"It was made of a quarantined value that {used.Member} allowed once: {used.Reason}" : null;
        var keys = new HashSet<string>();
        var texts = new Dictionary<(int, int), string>();
        foreach (var (value, hash) in _values)
        {
            var (length, text) = (hash.Length, hash.Finish());
            hash.Dispose();
            texts[value] = text;
            if (length > 0)
                keys.Add(AnswerLabels.KeyOf(text, length, before));
        }
        foreach (var choice in completion.Best)
        {
            completion.TextHashes.Add(texts.GetValueOrDefault((choice.Index, Text)) ?? ValueHash.Of(""));
            foreach (var call in choice.Calls)
                completion.TextHashes.AddRange([ValueHash.Of(call.Name), texts.GetValueOrDefault((choice.Index, call.Index)) ?? ValueHash.Of("")]);
        }
        answers.Remember(completion.Id, [.. keys], new(label.Label, reason));
        return format.CompleteAsync(completion, cancellationToken);
    }

    public void End(EventStream events, Completion completion) => format.End(events, completion);

    public void Fail(EventStream events, Completion completion, ApiException error) => format.Fail(events, completion, error);

    public void WriteWhole(Utf8JsonWriter json, Completion completion) => format.WriteWhole(json, completion);

    private void Append(Completion completion, CompletionChoice choice)
    {
        Append(completion, (choice.Index, Text), choice.Text);
        foreach (var call in choice.Calls)
            Append(completion, (choice.Index, call.Index), call.Arguments);
    }

    private void Append(Completion completion, (int, int) value, ReadOnlySpan<byte> text)
    {
        if (completion.Settings is not { Stream: true, Events: true })
            HashOf(value).Append(text);
        else if (_texts.TryGetValue(value, out var known))
            known.AddRange(text);
        else
            _texts[value] = [.. text];
    }

    /// <param name="characters">Unicode's, from the end.</param>
    private void Shorten((int, int) value, int characters)
    {
        if (!_texts.TryGetValue(value, out var text))
            return;
        var end = text.Count;
        for (; characters > 0 && end > 0; characters--)
            do
                end--;
            while (end > 0 && (text[end] & 0xC0) == 0x80);
        text.RemoveRange(end, text.Count - end);
    }

    private ValueHash HashOf((int, int) value) => _values.TryGetValue(value, out var hash) ? hash : _values[value] = new();
}
