using System.Buffers;
using System.Text;
using System.Text.Json;

namespace Router.Api.Http.Json;

/// <summary>Says where and why a body is no JSON. The parser's own messages speak of its options, and some repeat the rest of the body.</summary>
internal static class JsonSyntax
{
    public static string Describe(ReadOnlySpan<byte> body, JsonException fault, int maxDepth)
    {
        if (body.Trim(" \t\r\n"u8).IsEmpty)
            return "it is empty.";
        if (IsCutOff(body, maxDepth))
            return $"{Place(body)}: it ends before the JSON is complete.";
        var at = 0;
        for (var line = 0; line < fault.LineNumber; line++)
            at += body[at..].IndexOf((byte)'\n') + 1;
        at = (int)Math.Min(at + (fault.BytePositionInLine ?? 0), body.Length - 1);
        var isTooDeep = fault.Message.StartsWith("The maximum configured depth", StringComparison.Ordinal);
        return $"{Place(body[..at])}: {(isTooDeep ? $"objects and arrays are nested too deeply. The limit is {maxDepth} levels." : Reason(body[..at], body[at..]))}";
    }

    private static string Reason(ReadOnlySpan<byte> before, ReadOnlySpan<byte> rest)
    {
        if (Rune.DecodeFromUtf8(rest, out var found, out _) != OperationStatus.Done || found.Value == 0)
            return "it is not UTF-8.";
        if (before.EndsWith("\\"u8))
            return @"this is not a JSON escape. Write a backslash as \\.";
        return found.Value switch
        {
            < ' ' => @"a line break or control character is not allowed here. In a string, write it as an escape, such as \n.",
            '\'' or '‘' or '“' or '”' => "names and strings need plain double quotes.",
            '}' or ']' when before.TrimEnd(" \t\r\n"u8).EndsWith(","u8) => $"a comma is not allowed before '{found}'.",
            '/' when rest is [_, (byte)'/' or (byte)'*', ..] => "comments are not allowed.",
            > '~' => $"the character U+{found.Value:X4} is not expected here.",
            _ => $"'{found}' is not expected here.",
        };
    }

    /// <summary>True if more bytes could make it JSON.</summary>
    private static bool IsCutOff(ReadOnlySpan<byte> body, int maxDepth)
    {
        var reader = new Utf8JsonReader(body, isFinalBlock: false, new(new() { MaxDepth = maxDepth }));
        try
        {
            while (reader.Read())
            {
            }
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Columns count characters, as an editor does.</summary>
    private static string Place(ReadOnlySpan<byte> before) =>
        $"line {before.Count((byte)'\n') + 1}, column {Encoding.UTF8.GetCharCount(before[(before.LastIndexOf((byte)'\n') + 1)..]) + 1}";
}
