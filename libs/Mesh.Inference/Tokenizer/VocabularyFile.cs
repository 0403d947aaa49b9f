using System.Security.Cryptography;
using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Gguf;

namespace Mesh.Inference.Tokenizer;

/// <summary>
/// A GGUF file with a model's tokenizer and chat templates and nothing else, so models that agree in these have the same one. It is never held whole: its
/// entries are read from the model's file as they lie there. Thread safe.
/// </summary>
public sealed class VocabularyFile
{
    private const string TypeKey = "general.type", Type = "tokenizer", ArchitectureKey = "general.architecture", NameKey = "general.name";
    private const uint Magic = 0x46554747, Version = 3, TextType = 8;
    private const int Alignment = 32, HashedAtOnce = 1 << 16;

    /// <summary>llama.cpp needs an architecture that it knows, but its tokenizers look only for those in <see cref="Architectures"/>.</summary>
    private const string AnyArchitecture = "llama";

    /// <summary>Where a model's architecture or name has one of these, llama.cpp strips the spaces beside some special tokens.</summary>
    private static readonly string[] Architectures = ["nomic-bert-moe", "jina-bert-v3"], Names = ["phi-3", "phi3", "modern-bert"];

    /// <summary>Copies of the tokenizer for other programs.</summary>
    private static readonly string[] Unused = ["tokenizer.huggingface.json", "tokenizer.rwkv.world"];

    private readonly string _model;
    private readonly byte[] _head;
    private readonly (long Start, long Length)[] _entries;

    private VocabularyFile(GgufFile model)
    {
        _model = model.Path;
        _entries = [.. model.Entries.Where(e => e.Key.StartsWith("tokenizer.", StringComparison.Ordinal) && !Unused.Contains(e.Key))
            .OrderBy(e => e.Key, StringComparer.Ordinal).Select(e => e.Value)];
        _head = HeadOf(model, _entries.Length);
        var length = (_head.Length + _entries.Sum(e => e.Length) + Alignment - 1) / Alignment * Alignment;
        Length = length <= FilePiece.MaxFileBytes
            ? (int)length
            : throw new ModelLoadException($"The tokenizer takes {length >> 20} MiB; the maximum is {FilePiece.MaxFileBytes >> 20} MiB.");
    }

    public int Length { get; }

    /// <summary>All of it that is not one of the model's <c>tokenizer.*</c> entries.</summary>
    internal ReadOnlySpan<byte> Head => _head;

    /// <exception cref="ModelLoadException">The model is missing or corrupt, or its tokenizer is too large.</exception>
    public static VocabularyFile Of(string modelPath) => new(GgufFile.Read(modelPath));

    /// <inheritdoc cref="Of(string)"/>
    internal static VocabularyFile Of(GgufFile model) => new(model);

    /// <summary>SHA-256 in lower-case hex: <see cref="ModelCard.TokenizerFile"/>.</summary>
    /// <exception cref="ModelLoadException">The model's file has gone or changed.</exception>
    public string ComputeHash()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[HashedAtOnce];
        for (var offset = 0; offset < Length; offset += buffer.Length)
        {
            var part = buffer.AsSpan(0, Math.Min(buffer.Length, Length - offset));
            Read(offset, part);
            hash.AppendData(part);
        }
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    /// <summary>The <see cref="FilePiece"/> that begins at this byte.</summary>
    /// <exception cref="ModelLoadException">The model's file has gone or changed.</exception>
    public byte[] PieceAt(int offset)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)offset, (uint)Length, nameof(offset));
        var part = new byte[Math.Min(FilePiece.MaxBytes, Length - offset)];
        Read(offset, part);
        return FilePiece.Write(Length, part);
    }

    internal static bool Is(GgufFile file) => file.Tensors.Count == 0 && file.Text(TypeKey) == Type;

    /// <exception cref="ModelLoadException">There are none, or too many.</exception>
    internal static IReadOnlyList<string> TokensOf(GgufFile file) => file.Strings("tokenizer.ggml.tokens") is { Count: >= 2 and <= StepLimits.Vocabulary } tokens
        ? tokens
        : throw new ModelLoadException($"A vocabulary must have 2 to {StepLimits.Vocabulary} tokens.");

    private void Read(int offset, Span<byte> into)
    {
        into.Clear();
        if (offset < _head.Length)
            _head.AsSpan(offset, Math.Min(into.Length, _head.Length - offset)).CopyTo(into);
        try
        {
            using var file = new FileStream(_model, FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 0);
            long at = _head.Length;
            foreach (var (start, length) in _entries)
            {
                var (from, to) = (Math.Max(at, offset), Math.Min(at + length, offset + into.Length));
                if (from < to)
                {
                    file.Position = start + from - at;
                    file.ReadExactly(into[(int)(from - offset)..(int)(to - offset)]);
                }
                at += length;
            }
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new ModelLoadException($"The tokenizer of '{Path.GetFileName(_model)}' cannot be read: the file was changed or removed.", fault);
        }
    }

    private static byte[] HeadOf(GgufFile model, int entries)
    {
        (string Key, string Value)[] own = [(ArchitectureKey, Found(ArchitectureKey, Architectures) ?? AnyArchitecture), (NameKey, Found(NameKey, Names) ?? Type), (TypeKey, Type)];
        var bytes = new MemoryStream();
        using var head = new BinaryWriter(bytes);
        head.Write(Magic);
        head.Write(Version);
        head.Write(0L);   // tensors
        head.Write((long)own.Length + entries);
        foreach (var (key, value) in own)
        {
            Text(key);
            head.Write(TextType);
            Text(value);
        }
        return bytes.ToArray();

        string? Found(string key, string[] words) => Array.Find(words, word => model.Text(key)?.Contains(word, StringComparison.OrdinalIgnoreCase) is true);

        void Text(string ascii)
        {
            head.Write((long)ascii.Length);
            head.Write(Encoding.ASCII.GetBytes(ascii));
        }
    }
}
