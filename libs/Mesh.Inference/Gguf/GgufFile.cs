using System.Security.Cryptography;
using System.Text;
using Mesh.Platform.Catalog;

namespace Mesh.Inference.Gguf;

/// <summary>
/// The header of a GGUF file (v2 and v3), read and checked before libllama sees the file: what it trusts blindly would end the process.
/// </summary>
internal sealed class GgufFile
{
    public const string VocabularyKeys = "tokenizer.ggml.";

    private readonly Dictionary<string, object?> _values = [];
    private readonly Dictionary<string, (long Start, long Length)> _entries = [];

    public string Path { get; }

    /// <summary>Of all parts, where the model lies in several files.</summary>
    public long Length { get; }

    public IReadOnlyDictionary<string, object?> Values => _values;
    public IReadOnlyList<GgufTensor> Tensors { get; }

    /// <summary>Each file, the byte from which the offsets of its tensors count, and those tensors.</summary>
    public IReadOnlyList<(string Path, long DataStart, IReadOnlyList<GgufTensor> Tensors)> Parts { get; }

    /// <summary>Where each key lies in the file, with its type and value.</summary>
    public IReadOnlyDictionary<string, (long Start, long Length)> Entries => _entries;

    /// <summary>The header, and of a model in several files the tensors of every part: the first need not have any.</summary>
    /// <exception cref="ModelLoadException">Missing, no GGUF, cut short or inconsistent; says which.</exception>
    public static GgufFile Read(string path)
    {
        var first = ReadPart(path);
        var count = first.Number("split.count") ?? 1;
        if (count <= 1)
            return first;
        if (first.Number("split.no") is not 0)
            throw new ModelLoadException($"'{System.IO.Path.GetFileName(path)}' is a part of a model; name its first part.");
        // llama.cpp finds the others by this name.
        if (SplitFile.Of(path) is not { Part: 1 } split || split.Count != count)
            throw new ModelLoadException($"'{System.IO.Path.GetFileName(path)}' is the first of {count} parts of a model; its name must end in '-00001-of-{count:00000}.gguf'.");
        return new(first, [.. Enumerable.Range(2, split.Count - 1).Select(part => ReadPart(split.PathOf(part)))]);
    }

    private static GgufFile ReadPart(string path)
    {
        try
        {
            using var stream = File.OpenRead(path);
            return new(path, stream);
        }
        catch (Exception fault) when (fault is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ModelLoadException($"The file '{path}' does not exist.", fault);
        }
        catch (Exception fault) when (fault is UnauthorizedAccessException or IOException)
        {
            throw new ModelLoadException($"The file '{path}' cannot be read: {fault.Message}", fault);
        }
    }

    private GgufFile(GgufFile first, IReadOnlyList<GgufFile> others)
    {
        (Path, _values, _entries) = (first.Path, first._values, first._entries);
        Length = first.Length + others.Sum(o => o.Length);
        Tensors = [.. first.Tensors, .. others.SelectMany(o => o.Tensors)];
        Parts = [.. first.Parts, .. others.SelectMany(o => o.Parts)];
        if (Tensors.GroupBy(t => t.Name).FirstOrDefault(g => g.Count() > 1) is { } twice)
            throw new ModelLoadException($"The parts of the model have the tensor '{twice.Key}' twice.");
    }

    private GgufFile(string path, FileStream stream)
    {
        (Path, Length) = (path, stream.Length);
        var reader = new GgufReader(stream, Length);
        if (Length == 0)
            throw new ModelLoadException($"'{System.IO.Path.GetFileName(path)}' is not a GGUF file: it is empty or cut short.");
        if (Length < 24 || reader.UInt32() != 0x46554747)
            throw new ModelLoadException($"'{System.IO.Path.GetFileName(path)}' is not a GGUF file.");
        if (reader.UInt32() is var version and not (2 or 3))
            throw new ModelLoadException($"GGUF version {version} is not supported; 2 and 3 are.");
        var tensors = reader.Count(24, "tensors", 1 << 17);
        var values = reader.Count(12, "values", 1 << 16);
        for (var i = 0L; i < values; i++)
        {
            var (start, key) = (reader.Position, reader.String());
            if (!_values.TryAdd(key, reader.Value(reader.UInt32())))
                throw new ModelLoadException($"The GGUF header has the key '{key}' twice.");
            _entries[key] = (start, reader.Position - start);
        }
        var list = new List<GgufTensor>();
        for (var i = 0L; i < tensors; i++)
            list.Add(GgufTensor.Read(reader));
        Tensors = list;
        Parts = [(path, CheckData(reader.Position), list)];
    }

    private GgufFile(GgufFile whole)
    {
        (Path, Length, Tensors, Parts) = (whole.Path, whole.Length, whole.Tensors, whole.Parts);
        _values = whole._values.Where(entry => !entry.Key.StartsWith(VocabularyKeys, StringComparison.Ordinal) && entry.Key != "tokenizer.huggingface.json").ToDictionary();
    }

    /// <summary>A copy that is small enough to keep.</summary>
    public GgufFile WithoutVocabulary() => new(this);

    public string? Text(string key) => _values.GetValueOrDefault(key) as string;

    /// <summary>A whole number of any width; null when absent or no number.</summary>
    public long? Number(string key) => _values.GetValueOrDefault(key) switch
    {
        byte v => v,
        sbyte v => v,
        ushort v => v,
        short v => v,
        uint v => v,
        int v => v,
        ulong v and <= long.MaxValue => (long)v,
        long v => v,
        GgufArray { Type: 4 or 5 } array when array.Count > 0 => MaxOf(array),
        _ => null,
    };

    /// <summary>A value that is given once for all layers, or for each. True counts as 1. Null when absent or no number.</summary>
    public long? NumberOfLayer(string key, int layer) => Array(key) switch
    {
        null => Number(key),
        { Type: 4 or 5 } array when layer < array.Count => BitConverter.ToInt32(array.Bytes, layer * array.Size),
        { Type: 7 } array when layer < array.Count => array.Bytes[layer],
        _ => null,
    };

    public IReadOnlyList<string>? Strings(string key) => _values.GetValueOrDefault(key) as GgufStrings;

    public GgufArray? Array(string key) => _values.GetValueOrDefault(key) as GgufArray;

    /// <summary>Equal for files that agree in all entries whose keys begin so.</summary>
    public string DigestOf(string keys) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(
        from entry in _values
        where entry.Key.StartsWith(keys, StringComparison.Ordinal)
        let text = entry.Value switch
        {
            GgufStrings strings => strings.Digest,
            GgufArray array => $"{array.Type} {Convert.ToHexString(SHA256.HashData(array.Bytes))}",
            var other => $"{other}",
        }
        select $"{entry.Key.Length} {entry.Key} {entry.Value?.GetType().Name} {text.Length} {text}"))));

    /// <summary>Per-layer values (heads of layer 0, 1, ...) count as their greatest.</summary>
    private static long MaxOf(GgufArray array) =>
        System.Runtime.InteropServices.MemoryMarshal.Cast<byte, int>(array.Bytes).ToArray().Max();

    /// <returns>Where the data begins.</returns>
    private long CheckData(long headerEnd)
    {
        var alignment = Number("general.alignment") ?? 32;
        if (alignment is < 1 or > 1 << 20 || (alignment & (alignment - 1)) != 0)
            throw new ModelLoadException($"The GGUF alignment {alignment} is not a power of two.");
        var start = (headerEnd + alignment - 1) / alignment * alignment;
        var names = new HashSet<string>();
        foreach (var tensor in Tensors)
        {
            if (!names.Add(tensor.Name))
                throw new ModelLoadException($"The GGUF file has the tensor '{tensor.Name}' twice.");
            if (tensor.Offset % alignment != 0 || tensor.Offset > Length - start || tensor.Bytes > Length - start - tensor.Offset)
                throw new ModelLoadException($"The GGUF file is cut short or corrupt: tensor '{tensor.Name}' lies outside it.");
        }
        return start;
    }
}
