using System.Numerics.Tensors;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Native;
using Mesh.Platform.Catalog;

namespace Mesh.Inference.Splitting;

/// <summary>The GGUF file of a stage, as a recipe: its bytes are read from the model's files when they are asked for. Safe for concurrent use.</summary>
public sealed class StageFile
{
    public const int MaxPieceBytes = 8 << 20;

    private readonly SplitModel _model;
    private readonly List<(long Offset, int Length)> _pieces = [];
    private readonly List<Source> _sources = [];

    internal StageFile(SplitModel model, LayerRange layers)
    {
        _model = model;
        var (tensors, end) = (new List<StageTensor>(), 0L);
        foreach (var source in model.Tensors.Of(layers))
            Place(source);
        GgufTensor[] listed = [.. tensors.Select(source => source.Tensor)];
        // Unless it is the head too, the token table follows the tensors that the header lists, where llama.cpp does not look.
        var table = layers.First == 0 ? model.Tensors.TokenTable : null;
        table = table is null ? null : tensors.Find(source => (source.Path, source.Start) == (table.Path, table.Start)) ?? Place(table);

        var changes = Changes(layers, table?.Tensor);
        var written = changes.Where(change => change.Value is not null).Select(change => GgufWriter.Entry(change.Key, change.Value!)).ToList();
        var copied = model.Entries.Where(entry => !changes.ContainsKey(entry.Key) && Keeps(entry.Key, layers.End == model.Layers)).Select(entry => entry.Value).Order().ToList();
        byte[] start = [.. GgufWriter.Start(listed.Length, written.Count + copied.Count), .. written.SelectMany(entry => entry)], list = [.. listed.SelectMany(GgufWriter.Tensor)];
        var at = Add(0, start.Length, new(start));
        foreach (var (from, length) in Joined(copied))
            at = Add(at, length, new(null, model.File.Path, from));
        var data = GgufWriter.Aligned(Add(at, list.Length, new(list)));
        foreach (var source in tensors.Where(source => source.Path is not null))
            Add(data + source.Tensor.Offset, source.Tensor.Bytes, new(null, source.Path, source.Start, source.Scale));
        Length = data + end;
        // With the header in it, a release that writes stages differently does not take an older file for its own.
        Id = Convert.ToHexStringLower(SHA256.HashData([.. Encoding.UTF8.GetBytes(model.Stamp), .. start, .. list]).AsSpan(0, 16));

        StageTensor Place(StageTensor source)
        {
            tensors.Add(source with { Tensor = source.Tensor with { Offset = end } });
            end += GgufWriter.Aligned(source.Tensor.Bytes);
            return tensors[^1];
        }
    }

    /// <summary>32 hex digits that change with the layers, and with the stamp of the model's files.</summary>
    public string Id { get; }

    public long Length { get; }

    /// <summary>In order. All other bytes are zero. A tensor is cut into the same pieces in every stage that has it.</summary>
    public IReadOnlyList<(long Offset, int Length)> Pieces => _pieces;

    /// <param name="into">As long as the piece.</param>
    /// <exception cref="IOException">The model's files are gone, or have changed.</exception>
    public void Read(int piece, Span<byte> into)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(into.Length, _pieces[piece].Length, nameof(into));
        var source = _sources[piece];
        if (source.Path is null)
            source.Bytes.AsSpan((int)source.Start, into.Length).CopyTo(into);
        else
            ReadFile(source.Path, source.Start, into);
        if (FileStamp.Of(_model.File.Path).Id != _model.Stamp)
            throw new IOException($"'{Path.GetFileName(_model.File.Path)}' has changed since its stages were planned.");
        if (source.Scale != 1)
            TensorPrimitives.Multiply(MemoryMarshal.Cast<byte, float>(into), source.Scale, MemoryMarshal.Cast<byte, float>(into));
    }

    /// <summary>Whether a stage has this key of the model.</summary>
    internal static bool Keeps(string key, bool isLast) =>
        key != "general.alignment" && !key.StartsWith("split.", StringComparison.Ordinal) && (isLast || !key.StartsWith("tokenizer.", StringComparison.Ordinal));

    private static void ReadFile(string path, long start, Span<byte> into)
    {
        try
        {
            using var file = File.OpenHandle(path, share: FileShare.Read | FileShare.Delete);
            FileBytes.Read(file, start, into);
        }
        catch (UnauthorizedAccessException fault)
        {
            throw new IOException(fault.Message, fault);
        }
    }

    private static List<(long Start, long Length)> Joined(List<(long Start, long Length)> entries)
    {
        var runs = new List<(long Start, long Length)>();
        foreach (var entry in entries)
            if (runs is [.., var (start, length)] && start + length == entry.Start)
                runs[^1] = (start, length + entry.Length);
            else
                runs.Add(entry);
        return runs;
    }

    /// <summary>Null removes a key.</summary>
    private OrderedDictionary<string, object?> Changes(LayerRange layers, GgufTensor? table)
    {
        var architecture = _model.Facts.Architecture;
        var changes = new OrderedDictionary<string, object?>
        {
            [StageFacts.FirstKey] = layers.First,
            [StageFacts.CountKey] = layers.Count,
            [StageFacts.ModelLayersKey] = _model.Layers,
            [StageFacts.VocabularyKey] = _model.Facts.Vocabulary,
            [StageFacts.ModelBytesKey] = _model.File.Length,
        };
        if (table is not null)
            (changes[TokenTable.OffsetKey], changes[TokenTable.TypeKey], changes[TokenTable.ScaleKey]) = (table.Offset, (int)table.Type, _model.Rules.TokenScale);
        if (layers.End < _model.Layers)
            (changes["tokenizer.ggml.model"], changes[$"{architecture}.vocab_size"]) = ("none", HiddenTap.Vocabulary);
        foreach (var (key, value) in _model.Rules.Changes(layers))
            changes[$"{architecture}.{key}"] = value;
        return changes;
    }

    /// <returns>Where it ends.</returns>
    private long Add(long offset, long length, Source source)
    {
        for (var done = 0L; done < length; done += MaxPieceBytes)
        {
            _pieces.Add((offset + done, (int)Math.Min(MaxPieceBytes, length - done)));
            _sources.Add(source with { Start = source.Start + done });
        }
        return offset + length;
    }

    /// <summary>Either bytes or a file.</summary>
    private readonly record struct Source(byte[]? Bytes, string? Path = null, long Start = 0, float Scale = 1);
}
