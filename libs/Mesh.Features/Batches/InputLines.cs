using System.Buffers;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Mesh.Contracts.Requests;
using Mesh.Pools;

namespace Mesh.Features.Batches;

/// <summary>Reads the lines of one input file.</summary>
internal sealed class InputLines(Batch batch)
{
    private const int MaxBytes = 16 << 20, MaxId = 512, MaxModel = 256;

    /// <summary>In the order in which chat templates show them.</summary>
    private static readonly string[] PromptFields = ["tools", "instructions", "messages", "input", "prompt"];

    private static readonly JsonDocumentOptions Options = new() { MaxDepth = 49 };

    /// <summary>The places of the ids so far. Hashes keep it small.</summary>
    private readonly Dictionary<Guid, int> _places = [];

    /// <summary>Those that are not blank. Each is valid until the next. One that is too long is cut just behind the limit.</summary>
    public static async IAsyncEnumerable<(int Place, ReadOnlyMemory<byte> Bytes)> SplitAsync(IAsyncEnumerable<byte[]> parts)
    {
        var (line, place) = (new ArrayBufferWriter<byte>(), 0);
        await foreach (var part in parts.Append("\n"u8.ToArray()))
            for (var (from, end) = (0, 0); end >= 0; from = end + 1)
            {
                end = Array.IndexOf(part, (byte)'\n', from);
                line.Write(part.AsSpan(from, Math.Min((end < 0 ? part.Length : end) - from, MaxBytes + 1 - line.WrittenCount)));
                if (end < 0)
                    continue;
                place++;
                if (line.WrittenSpan.Trim(" \t\r"u8).Length > 0)
                    yield return (place, line.WrittenMemory);
                line.ResetWrittenCount();
            }
    }

    /// <summary>
    /// Lines whose prompts begin alike get keys that begin alike, so they run together and the cache serves their common part.
    /// The key has a hash for each block of the prompt. The blocks grow, so it stays short.
    /// </summary>
    public static string SortKeyOf(string model, JsonElement body)
    {
        var prompt = string.Concat(PromptFields.Select(name => body.TryGetProperty(name, out var value) ? value.GetRawText() : ""));
        var key = new StringBuilder($"{HashOf(model):n}"[..8]);
        for (var (from, size) = (0, 32); from + size <= prompt.Length; (from, size) = (from + size, size + size / 4))
            key.Append($"{HashOf(prompt.AsSpan(from, size)):n}"[..3]);
        return $"{key}";
    }

    /// <exception cref="ApiException">It is no request of this batch.</exception>
    public (BatchLine Line, JsonElement Body) Read(int place, ReadOnlySpan<byte> bytes)
    {
        var fields = Parse(bytes);
        var id = fields.RequiredText("custom_id", MaxId);
        if (id.Length == 0 || id.Contains('\0'))
            throw ApiErrors.Invalid("custom_id", "Invalid 'custom_id': it is empty, or has the character U+0000.");
        if (!_places.TryAdd(HashOf(id), place))
            throw ApiErrors.Invalid("custom_id", $"Line {_places[HashOf(id)]} has the same 'custom_id'.", "duplicate_custom_id");
        _ = fields.Name("method", "POST");
        if (fields.RequiredText("url", MaxId) != batch.Endpoint)
            throw ApiErrors.Invalid("url", $"Invalid 'url': it must be the batch's endpoint, {batch.Endpoint}.", "invalid_url");
        var body = fields.TryGet("body", out var given) ? JsonFields.Of(given, "body") : throw ApiErrors.Missing("body");
        var model = body.Text("model", MaxModel) is { Length: > 0 } name ? name : ModelDirectory.Mixture;
        return (new(batch.Id, place, id, model, given.GetRawText()), given);
    }

    private static Guid HashOf(ReadOnlySpan<char> text) => new(SHA256.HashData(MemoryMarshal.AsBytes(text)).AsSpan(0, 16));

    private static JsonFields Parse(ReadOnlySpan<byte> line)
    {
        if (line.Length > MaxBytes)
            throw ApiErrors.Invalid(null, $"The line has more than {MaxBytes >> 20} MiB.", "line_too_long");
        if (!Utf8.IsValid(line) || line.Contains((byte)0))
            throw ApiErrors.Invalid(null, "The line is not UTF-8. Save the file as UTF-8.", "invalid_encoding");
        try
        {
            var root = JsonElement.Parse(line.StartsWith(Encoding.UTF8.Preamble) ? line[Encoding.UTF8.Preamble.Length..] : line, Options);
            return root.ValueKind == JsonValueKind.Object ? new(root)
                : throw ApiErrors.Invalid(null, $"The line is {JsonFields.Kind(root)}. Each line needs one object.", "invalid_json_line");
        }
        catch (JsonException fault)
        {
            throw ApiErrors.Invalid(null,
                $"The line is not valid JSON at byte {fault.BytePositionInLine + 1}. Each line needs one whole object.", "invalid_json_line");
        }
    }
}
