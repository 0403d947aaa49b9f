using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using Mesh.Inference.Gguf;

namespace Mesh.Inference.Tokenizer;

/// <summary>
/// SHA-256 over what makes two tokenizers the same: model and pre-tokenizer, the ordered vocabulary with types and scores, merges, special ids. Every item is
/// preceded by its length, so that no two different lists hash alike. Gate files and stored data name it: it stays as it is.
/// </summary>
internal static class TokenizerFingerprint
{
    private const int Normal = 1, SingleByte = 6;   // llama_token_type

    private static readonly string[] SpecialIds =
        ["bos_token_id", "eos_token_id", "eot_token_id", "eom_token_id", "unknown_token_id", "seperator_token_id", "padding_token_id", "mask_token_id"];

    private static readonly string[] Flags = ["add_bos_token", "add_eos_token", "add_space_prefix"];

    private static readonly Memo<VocabularyHashes> Known = new();

    /// <summary>A process hashes a vocabulary once for all files that have it.</summary>
    public static VocabularyHashes Of(GgufFile file) => Known.Get(
        file.DigestOf(GgufFile.VocabularyKeys),
        () => new(Compute(file), OfOrdinaryTokens(file, withCount: true), OfOrdinaryTokens(file, withCount: false)));

    private static string Compute(GgufFile file)
    {
        using var hash = new BufferedHash();
        Add(hash, file.Text("tokenizer.ggml.model") ?? "");
        Add(hash, file.Text("tokenizer.ggml.pre") ?? "");
        AddAll(hash, file.Strings("tokenizer.ggml.tokens"));
        Add(hash, file.Array("tokenizer.ggml.token_type")?.Bytes ?? []);
        Add(hash, file.Array("tokenizer.ggml.scores")?.Bytes ?? []);
        AddAll(hash, file.Strings("tokenizer.ggml.merges"));
        foreach (var id in SpecialIds)
            Add(hash, file.Number($"tokenizer.ggml.{id}")?.ToString() ?? "");
        foreach (var flag in Flags)
            Add(hash, file.Values.GetValueOrDefault($"tokenizer.ggml.{flag}")?.ToString() ?? "");
        return hash.Finish();
    }

    /// <summary>
    /// As above, over what makes the same ids mean the same text: the ordinary tokens, their places, and the merges. A base model and its instruct version
    /// agree in these, and differ in which tokens end a text or pad it, and in the names of some control tokens.
    /// </summary>
    /// <param name="withCount">False for a family: the sizes of Qwen2.5 are padded to 151,936 or 152,064 tokens.</param>
    private static string OfOrdinaryTokens(GgufFile file, bool withCount)
    {
        using var hash = new BufferedHash();
        Add(hash, file.Text("tokenizer.ggml.model") ?? "");
        var tokens = file.Strings("tokenizer.ggml.tokens") ?? [];
        var types = file.Array("tokenizer.ggml.token_type") is { Size: 4 } array ? MemoryMarshal.Cast<byte, int>(array.Bytes) : default;
        if (withCount)
            hash.Add(tokens.Count);
        for (var id = 0; id < tokens.Count; id++)
        {
            if (id < types.Length && types[id] is not (Normal or SingleByte))
                continue;
            hash.Add(id);
            Add(hash, (GgufStrings)tokens, id);
        }
        AddAll(hash, file.Strings("tokenizer.ggml.merges"));
        return hash.Finish();
    }

    /// <summary>Over what makes two models read a conversation as the same tokens; null without a chat template.</summary>
    /// <param name="fingerprint">Of <see cref="Compute"/>.</param>
    /// <param name="template">In place of the file's own.</param>
    public static string? OfPrompts(GgufFile file, string fingerprint, string? template) =>
        (template ?? file.Text("tokenizer.chat_template")) is { } text ? OfPrompts(fingerprint, text) : null;

    public static string OfPrompts(string fingerprint, string text)
    {
        using var hash = new BufferedHash();
        Add(hash, fingerprint);
        Add(hash, text);
        return hash.Finish();
    }

    private static void AddAll(BufferedHash hash, IReadOnlyList<string>? items)
    {
        hash.Add(items?.Count ?? 0);
        if (items is GgufStrings strings)
            for (var i = 0; i < strings.Count; i++)
                Add(hash, strings, i);
    }

    private static void Add(BufferedHash hash, GgufStrings strings, int index) =>
        Add(hash, strings.BytesOf(index) is var bytes && Utf8.IsValid(bytes) ? bytes : Encoding.UTF8.GetBytes(strings[index]));

    private static void Add(BufferedHash hash, string text) => Add(hash, Encoding.UTF8.GetBytes(text));

    private static void Add(BufferedHash hash, ReadOnlySpan<byte> bytes)
    {
        hash.Add(bytes.Length);
        hash.Add(bytes);
    }

    /// <summary>A vocabulary has a million short pieces, and each call of the hash is a native one.</summary>
    private sealed class BufferedHash : IDisposable
    {
        private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        private readonly byte[] _buffer = new byte[1 << 14];
        private int _count;

        public void Add(int number) => Add(MemoryMarshal.AsBytes(new ReadOnlySpan<int>(in number)));

        public void Add(ReadOnlySpan<byte> bytes)
        {
            if (bytes.TryCopyTo(_buffer.AsSpan(_count)))
            {
                _count += bytes.Length;
                return;
            }
            Flush();
            _hash.AppendData(bytes);
        }

        public string Finish()
        {
            Flush();
            return Convert.ToHexStringLower(_hash.GetHashAndReset());
        }

        public void Dispose() => _hash.Dispose();

        private void Flush()
        {
            _hash.AppendData(_buffer, 0, _count);
            _count = 0;
        }
    }
}

/// <summary>Those of <see cref="TokenizerFingerprint"/>.</summary>
internal sealed record VocabularyHashes(string Fingerprint, string OrdinaryTokens, string Family);
