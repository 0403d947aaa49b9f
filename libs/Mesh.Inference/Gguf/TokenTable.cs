using System.Numerics.Tensors;
using System.Runtime.InteropServices;
using Mesh.Inference.Native;
using Microsoft.Win32.SafeHandles;

namespace Mesh.Inference.Gguf;

/// <summary>The token embeddings of a first stage. They stay on disk.</summary>
internal sealed unsafe class TokenTable : IDisposable
{
    /// <summary>The offset counts as a tensor's does. The scale is what the architecture multiplies a token's row by.</summary>
    public const string OffsetKey = "mesh.stage.table.offset", TypeKey = "mesh.stage.table.type", ScaleKey = "mesh.stage.table.scale";

    private readonly SafeFileHandle _file;
    private readonly delegate* unmanaged[Cdecl]<byte*, float*, long, void> _toFloat;
    private readonly byte[] _stored;
    private readonly long _start;
    private readonly int _tokens, _width;
    private readonly float _scale;

    private TokenTable(GgufFile stage)
    {
        if (StageFacts.Read(stage) is not { IsFirst: true } facts || stage.Number(OffsetKey) is not (>= 0 and var offset)
            || stage.Values.GetValueOrDefault(ScaleKey) is not float scale)
            throw new ModelLoadException("The file is not the first stage of a model.");
        (_tokens, _scale) = (facts.Vocabulary, scale);
        _width = ModelFacts.Need(stage, $"{stage.Text("general.architecture")}.embedding_length", 1, 1 << 17);
        var type = (uint)ModelFacts.Need(stage, TypeKey, 0, int.MaxValue);
        var (elements, bytes) = GgufTensor.Block(type);
        _toFloat = TensorTypes.ToFloat(type);
        if (elements == 0 || _width % elements != 0 || (type != 0 && _toFloat is null))
            throw new ModelLoadException($"The token embeddings have type {type}, which this build of llama.cpp cannot read.");
        _stored = new byte[_width / elements * bytes];
        if (offset > stage.Length - stage.Parts[0].DataStart - (long)_tokens * _stored.Length)
            throw new ModelLoadException("The stage's file is cut short: its token embeddings lie outside it.");
        _start = stage.Parts[0].DataStart + offset;
        _file = File.OpenHandle(stage.Path, share: FileShare.Read | FileShare.Delete, options: FileOptions.RandomAccess);
    }

    /// <exception cref="ModelLoadException">The file has no complete table, or cannot be read.</exception>
    public static TokenTable Open(GgufFile stage)
    {
        try
        {
            return new(stage);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new ModelLoadException($"The file '{stage.Path}' cannot be read: {fault.Message}", fault);
        }
    }

    /// <summary>Writes what the first layer gets for a token. It allocates nothing. For one thread.</summary>
    /// <exception cref="IOException">The file cannot be read any more.</exception>
    public void Read(int token, Span<float> row)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)token, (uint)_tokens, nameof(token));
        ArgumentOutOfRangeException.ThrowIfNotEqual(row.Length, _width, nameof(row));
        FileBytes.Read(_file, _start + (long)token * _stored.Length, _toFloat is null ? MemoryMarshal.AsBytes(row) : _stored);
        if (_toFloat is not null)
            fixed (byte* from = _stored)
            fixed (float* to = row)
                _toFloat(from, to, _width);
        TensorPrimitives.Multiply(row, _scale, row);
    }

    public void Dispose() => _file.Dispose();
}
