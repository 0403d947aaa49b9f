using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Mesh.Serving.Requests;

namespace Mesh.Features.Requests.Measuring;

/// <summary>Hashes of a prompt, about two bytes for each token. Their key lasts as long as the process, and they are never stored.</summary>
public sealed class PromptPrint
{
    /// <summary>A common start is known to within so many tokens.</summary>
    public const int Step = 8;

    private const int Gram = 3, Window = 12;

    /// <summary>Tokens in a row. Shorter matches are phrases and markup that any two prompts share.</summary>
    private const int MinRun = 32;

    private static readonly long Key = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));

    private readonly uint[] _steps;
    private readonly (uint Hash, int Start)[] _chunks;

    /// <summary>The tools, then each message. Empty for a text that is no conversation.</summary>
    private readonly int[] _turns = [];
    private readonly bool _mayLoseTurns;

    public PromptPrint(ReadOnlySpan<int> tokens, AnswerRequest? request = null)
    {
        (Length, _steps, _chunks) = (tokens.Length, new uint[tokens.Length / Step], Cut(tokens));
        for (var i = 0; i < _steps.Length; i++)
            _steps[i] = Hash(tokens.Slice(i * Step, Step));
        if (request?.Input is not AnswerInput.Chat chat)
            return;
        var tools = request.Settings.Form.Tools?.Tools.Aggregate(0, (hash, tool) => HashCode.Combine(hash, tool.Definition)) ?? 0;
        _turns = [tools, .. chat.Turns.Select(turn => HashCode.Combine(turn.Role, turn.Content))];
        _mayLoseTurns = chat.Truncates && chat.Turns.All(turn => turn.Thoughts is null);
    }

    public int Length { get; }

    public int Bytes => sizeof(int) * (_steps.Length + 2 * _chunks.Length + _turns.Length);

    /// <summary>In tokens, rounded down.</summary>
    public int CommonStart(PromptPrint other) => Step * _steps.AsSpan().CommonPrefixLength(other._steps);

    /// <summary>The client has sent all of the earlier conversation again, so any change in it is the template's.</summary>
    public bool Continues(PromptPrint earlier) => earlier is { _turns.Length: > 0, _mayLoseTurns: false } && _turns.StartsWith(earlier._turns);

    /// <summary>All before its last message is as in the earlier conversation, which had another message there.</summary>
    public bool Edits(PromptPrint earlier) =>
        _turns.Length > 0 && earlier._turns.Length >= _turns.Length && earlier._turns.StartsWith(_turns.AsSpan(..^1));

    /// <summary>How many of its tokens from <paramref name="from"/> on the earlier prompt had behind their common start, and the first.</summary>
    /// <param name="buffer">Is overwritten.</param>
    public (int Tokens, int First) FindMoved(PromptPrint earlier, int from, Dictionary<uint, int> buffer)
    {
        var common = CommonStart(earlier);
        buffer.Clear();
        foreach (var (hash, start) in earlier._chunks)
            if (start >= common)
                CollectionsMarshal.GetValueRefOrAddDefault(buffer, hash, out _)++;
        var (moved, first, run) = (0, Length, -1);
        for (var i = 0; i <= _chunks.Length; i++)
        {
            var start = i < _chunks.Length ? _chunks[i].Start : Length;
            if (i < _chunks.Length && start >= from && buffer.GetValueOrDefault(_chunks[i].Hash) is > 0 and var left)
            {
                (buffer[_chunks[i].Hash], run) = (left - 1, run < 0 ? start : run);
                continue;
            }
            if (run >= 0 && start - run >= MinRun)
                (moved, first) = (moved + start - run, Math.Min(first, run));
            run = -1;
        }
        return (moved, first);
    }

    /// <summary>Winnowing: a chunk begins at the least hash of each window. So equal text gets equal cuts wherever it stands.</summary>
    private static (uint, int)[] Cut(ReadOnlySpan<int> tokens)
    {
        var chunks = new List<(uint, int)>(tokens.Length / 6 + 1);
        Span<ulong> recent = stackalloc ulong[Window];
        var (start, least) = (0, 0);
        for (var i = 0; i + Gram <= tokens.Length; i++)
        {
            recent[i % Window] = XxHash3.HashToUInt64(MemoryMarshal.AsBytes(tokens.Slice(i, Gram)));
            for (var next = least == i - Window ? ++least : i; next <= i; next++)
                if (recent[next % Window] <= recent[least % Window])
                    least = next;
            if (i < Window - 1 || least == start)
                continue;
            chunks.Add((Hash(tokens[start..(least + Gram)]), start));
            start = least;
        }
        return [.. chunks, (Hash(tokens[start..]), start)];
    }

    private static uint Hash(ReadOnlySpan<int> tokens) => (uint)XxHash3.HashToUInt64(MemoryMarshal.AsBytes(tokens), Key);
}
