using System.Text;
using System.Text.Json;
using Mesh.Contracts.Texts;
using Mesh.Platform.Files;

namespace Mesh.Platform.Entries;

/// <summary>
/// The reader of <c>.jsonl</c> files that people write. It also takes blank lines, comment lines, trailing commas, an object over several lines and a file that is one JSON array.
/// <c>training/texts.py</c> does the same in Python.
/// </summary>
public static class JsonLines
{
    private const int MaxShown = 20;

    /// <param name="kind">What an entry is, for messages: "question".</param>
    /// <param name="example">A good line, shown where a key is missing.</param>
    /// <exception cref="InvalidDataException">The message names the file, the line and what is wrong.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static List<T> Read<T>(string path, int maxBytes, string kind, string example, Func<JsonLine, T> read) =>
        Parse(TextFile.Read(path, maxBytes), path, kind, example, read);

    /// <inheritdoc cref="Read"/>
    public static List<T> Parse<T>(string text, string path, string kind, string example, Func<JsonLine, T> read)
    {
        ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text);
        var (entries, line) = (new List<T>(), 1);
        SkipGap(ref rest, ref line);
        var isInArray = rest.StartsWith("["u8);
        rest = rest[(isInArray ? 1 : 0)..];
        for (SkipGap(ref rest, ref line); !rest.IsEmpty; SkipGap(ref rest, ref line))
        {
            if (isInArray && rest[0] == ']')
            {
                isInArray = false;
                rest = rest[1..];
                continue;
            }
            var place = $"'{path}', line {line} is not a valid {kind}";
            var reader = new Utf8JsonReader(rest, new() { AllowTrailingCommas = true });
            try
            {
                entries.Add(read(new(JsonElement.ParseValue(ref reader), place, example)));
            }
            catch (JsonException fault)
            {
                throw new InvalidDataException($"{place}: {Break(rest, line, fault)}", fault);
            }
            line += rest[..(int)reader.BytesConsumed].Count((byte)'\n');
            rest = rest[(int)reader.BytesConsumed..];
        }
        return isInArray ? throw new InvalidDataException($"'{path}' begins with [ and has no closing ]. Is it cut off?") : entries;
    }

    /// <summary>What may stand between entries. Files that were joined have a byte-order mark there.</summary>
    private static void SkipGap(ref ReadOnlySpan<byte> rest, ref int line)
    {
        while (Rune.DecodeFromUtf8(rest, out var next, out var length) == System.Buffers.OperationStatus.Done)
        {
            if (next.Value == '#' || rest.StartsWith("//"u8))
                length = rest.IndexOf((byte)'\n') is >= 0 and var end ? end : rest.Length;
            else if (!Rune.IsWhiteSpace(next) && next.Value is not (',' or 0xFEFF))
                return;
            line += next.Value == '\n' ? 1 : 0;
            rest = rest[length..];
        }
    }

    /// <summary>Where the JSON of an entry breaks, and why.</summary>
    private static string Break(ReadOnlySpan<byte> entry, int line, JsonException fault)
    {
        var (down, start) = ((int)(fault.LineNumber ?? 0), 0);
        for (var i = 0; i < down; i++)
            start += entry[start..].IndexOf((byte)'\n') + 1;
        var at = Math.Min(start + (int)(fault.BytePositionInLine ?? 0), entry.Length);
        var before = Encoding.UTF8.GetString(entry[start..at]);
        var after = Encoding.UTF8.GetString(entry.Slice(at, Math.Min(4 * MaxShown, entry.Length - at)));
        if (fault.Message.Contains("end of string", StringComparison.Ordinal) || (after is ['\n', ..] && fault.Message.Contains("within a JSON string", StringComparison.Ordinal)))
            return $"a string{(down > 0 ? $" in line {line + down}" : "")} has no closing quote. Write a line break in a string as \\n.";
        if (entry[at..].Trim(" \t\n,"u8).IsEmpty || (down > 0 && string.IsNullOrWhiteSpace(before) && after is ['{', ..]))
            return "it ends before its closing brace.";
        var cause = after switch
        {
            _ when before.EndsWith('\\') => @"write a backslash as \\.",
            ['\'' or '“' or '”' or '„' or '‘' or '’', ..] => "keys and strings need straight double quotes.",
            ['\t', ..] => @"write a tab in a string as \t.",
            _ when fault.Message.Contains("after a value", StringComparison.Ordinal) => "a comma or a closing bracket is missing, or a quote in a string is not written as \\\".",
            _ => JsonFault.Of(fault),
        };
        var shown = string.Concat(after.Split('\n')[0].EnumerateRunes().Take(MaxShown));
        return $"invalid JSON {(down > 0 ? $"in line {line + down} " : "")}at `{shown}`: {cause}";
    }
}
