using System.Runtime.CompilerServices;

namespace Mesh.Inference.Native;

/// <summary>
/// One of the builds of llama.cpp that Mesh.Inference is bound to. Parameters have one struct in this process, <see cref="ModelParams"/> and
/// <see cref="ContextParams"/>; a layout says where the build has their fields. Batches, chat messages and thread pools are the same in all.
/// </summary>
internal sealed unsafe class LlamaLayout
{
    /// <summary>A run of bytes: where our struct has it and where the build's has it.</summary>
    internal readonly record struct Piece(int Ours, int Theirs, int Length);

    /// <summary>LLamaSharp.Backend.* 0.30.0: no LazyMode, MaxOutputsPerSequence or MoeCacheBytes, which reading makes 0.</summary>
    public static readonly LlamaLayout Ggml018 = new()
    {
        GgmlVersion = "0.18.0", Origin = "LLamaSharp.Backend 0.30.0", LoadMode = 1, LazyMode = 0, ModelBytes = 72,
        Model = [new(0, 0, 28), new(32, 28, 4), new(40, 32, 40)], Context = [new(0, 0, 24), new(28, 24, 60), new(88, 88, 24), new(120, 112, 48)],
    };

    /// <summary>@node-llama-cpp 3.22.3: as our structs are.</summary>
    public static readonly LlamaLayout Ggml029 = new()
    {
        GgmlVersion = "0.29.0", LlamaVersion = "0.9.0-dev", Origin = "@node-llama-cpp 3.22.3", LoadMode = -1, LazyMode = 1, ModelBytes = 80, TensorTypes = 44,
        Model = [new(0, 0, 80)], Context = [new(0, 0, 168)], StateHasRotations = true,
    };

    /// <summary>@node-llama-cpp 3.22.1, which a MESH_LLAMA_DIR may hold: no MoeCacheBytes.</summary>
    public static readonly LlamaLayout Ggml025 = new()
    {
        GgmlVersion = "0.25.1", LlamaVersion = "0.5.0-dev", Origin = "@node-llama-cpp 3.22.1", LoadMode = -1, LazyMode = 1, ModelBytes = 80,
        Model = [new(0, 0, 80)], Context = [new(0, 0, 112), new(120, 112, 48)],
    };

    /// <summary>@node-llama-cpp 3.21.1.</summary>
    public static readonly LlamaLayout Ggml023 = new()
    {
        GgmlVersion = "0.23.0", LlamaVersion = "0.4.0-dev", Origin = "@node-llama-cpp 3.21.1", LoadMode = -1, LazyMode = 1, ModelBytes = 80,
        Model = Ggml025.Model, Context = Ggml025.Context,
    };

    /// <summary>The newest first.</summary>
    public static readonly LlamaLayout[] Known = [Ggml029, Ggml025, Ggml023, Ggml018];

    /// <summary>The known builds, for messages.</summary>
    public static string Names => string.Join(" or ", Known.Select(k => $"ggml {k.GgmlVersion} ({k.Origin})"));

    public required string GgmlVersion { get; init; }

    /// <summary>What llama_version answers; null where there is no such function.</summary>
    public string? LlamaVersion { get; init; }

    public required string Origin { get; init; }

    public required int ModelBytes { get; init; }

    /// <summary>GGML_TYPE_COUNT: the library reads past its table for a greater number.</summary>
    public uint TensorTypes { get; init; } = 43;

    /// <summary>Whether a saved attention cache has the sizes of the rotations of K and V after its number of layers.</summary>
    public bool StateHasRotations { get; init; }

    /// <summary>The default that a look through the layout must show.</summary>
    public required int LoadMode { get; init; }

    public required int LazyMode { get; init; }

    public required Piece[] Model { get; init; }

    public required Piece[] Context { get; init; }

    public static LlamaLayout? Of(string ggmlVersion) => Array.Find(Known, k => k.GgmlVersion == ggmlVersion);

    public NativeModelParams Write(ModelParams from)
    {
        NativeModelParams to = default;
        foreach (var (ours, theirs, length) in Model)
            Unsafe.CopyBlockUnaligned((byte*)&to + theirs, (byte*)&from + ours, (uint)length);
        return to;
    }

    public ModelParams Read(NativeModelParams from)
    {
        ModelParams to = default;
        foreach (var (ours, theirs, length) in Model)
            Unsafe.CopyBlockUnaligned((byte*)&to + ours, (byte*)&from + theirs, (uint)length);
        return to;
    }

    public NativeContextParams Write(ContextParams from)
    {
        NativeContextParams to = default;
        foreach (var (ours, theirs, length) in Context)
            Unsafe.CopyBlockUnaligned((byte*)&to + theirs, (byte*)&from + ours, (uint)length);
        return to;
    }

    public ContextParams Read(NativeContextParams from)
    {
        ContextParams to = default;
        foreach (var (ours, theirs, length) in Context)
            Unsafe.CopyBlockUnaligned((byte*)&to + ours, (byte*)&from + theirs, (uint)length);
        return to;
    }
}
