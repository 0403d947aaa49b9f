using System.Runtime.InteropServices;
using Mesh.Contracts.Labels;
using Mesh.Serving.Requests;

namespace Mesh.Serving.Answers;

/// <summary>Hashes the text of each choice and the arguments of each call as they go out, without keeping them. See <see cref="ValueHash"/>.</summary>
public sealed class AnswerHashes(CompletionSettings settings)
{
    /// <summary>Stands for a choice's text where the others have the index of a call.</summary>
    public const int Text = -1;

    private readonly SortedDictionary<(int Choice, int Call), ValueHash> _values = [];

    /// <summary>The values in UTF-8, where a stream may take back what it said.</summary>
    private readonly Dictionary<(int Choice, int Call), List<byte>> _texts = [];

    /// <summary>For every such event of a stream.</summary>
    public void Add(AnswerEvent.Grown grown)
    {
        if (grown.Withdrawal is { } withdrawal)
        {
            Shorten((grown.Choice.Index, Text), withdrawal.Characters);
            foreach (var call in withdrawal.Calls)
                Shorten((grown.Choice.Index, call.Index), call.IsWhole ? int.MaxValue : call.Characters);
        }
        Append(grown.Choice);
    }

    /// <summary>Once, when the answer is finished: each value that is not empty, with its length in bytes.</summary>
    public IReadOnlyList<(int Choice, int Call, string Hash, long Length)> Finish(Completion completion)
    {
        if (!settings.Stream)
            foreach (var choice in completion.Choices)
                Append(choice);
        foreach (var (value, text) in _texts)
            HashOf(value).Append(CollectionsMarshal.AsSpan(text));
        var hashes = new List<(int, int, string, long)>();
        foreach (var ((choice, call), hash) in _values)
            using (hash)
                if (hash.Length is > 0 and var length)
                    hashes.Add((choice, call, hash.Finish(), length));
        return hashes;
    }

    private void Append(CompletionChoice choice)
    {
        Append((choice.Index, Text), choice.Text);
        for (var i = 0; i < choice.Calls.Count; i++)
            Append((choice.Index, choice.Calls[i].Index), choice.Calls[i].Arguments);
    }

    private void Append((int, int) value, ReadOnlySpan<byte> text)
    {
        if (settings is not { Stream: true, Events: true })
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
