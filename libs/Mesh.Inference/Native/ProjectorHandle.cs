using System.Runtime.InteropServices;

namespace Mesh.Inference.Native;

/// <summary>A part of what stands for an image in a prompt: some tokens, or else cells.</summary>
/// <param name="Columns">Of the cells' grid, with M-RoPE; else 0.</param>
/// <param name="IsCausal">False: each cell sees all others, so they must be in one batch.</param>
internal sealed record ChunkShape(int[] Tokens, int Cells = 0, int Columns = 0, bool IsCausal = true);

/// <summary>A loaded projector (mtmd_context), with the image that it tokenized last. For one thread, in a process that may end.</summary>
internal sealed unsafe partial class ProjectorHandle() : SafeHandle(0, ownsHandle: true)
{
    private nint _chunks;

    public override bool IsInvalid => handle == 0;

    /// <param name="model">It must outlive the projector.</param>
    /// <param name="keepsSize">Pictures come in their final size, so libmtmd's own limits must not change it.</param>
    /// <exception cref="ModelLoadException">libmtmd refused the file, or is another build.</exception>
    public static ProjectorHandle Load(string path, ModelHandle model, int threads, bool usesGpu, bool keepsSize)
    {
        mtmd_log_set(LlamaLog.Callback, 0);
        var parameters = mtmd_context_params_default();
        if (parameters is not { UsesGpu: 1, Threads: 4, FlashAttention: -1, WarmsUp: 1, MinTokens: -1, MaxTokens: -1, BatchTokens: 1024 })
            throw new ModelLoadException($"The libmtmd in {LlamaLibrary.Folder} is not the build that came with the mesh.");
        // Without the warm-up, its buffers get the size that the images need, and not that of the largest.
        (parameters.UsesGpu, parameters.PrintsTimings, parameters.Threads, parameters.WarmsUp) = (usesGpu ? (byte)1 : (byte)0, 0, threads, 0);
        if (keepsSize)
            (parameters.MinTokens, parameters.MaxTokens) = (1, 1 << 16);
        LlamaLog.TakeErrors();
        return mtmd_init_from_file(path, model, parameters) is { IsInvalid: false } projector ? projector : throw Failure("load the projector");
    }

    /// <param name="rgb">Three bytes for each pixel, row by row.</param>
    /// <exception cref="ModelLoadException">libmtmd failed, or gives positions that are neither a row nor a grid.</exception>
    public ChunkShape[] Tokenize(int width, int height, ReadOnlySpan<byte> rgb)
    {
        mtmd_input_chunks_free(_chunks);
        _chunks = mtmd_input_chunks_init();
        var bitmap = mtmd_bitmap_init(width, height, rgb);
        var marker = "<__media__>"u8;
        fixed (byte* letters = marker)
        {
            var text = new InputText((nint)letters, marker.Length, AddsSpecial: 0, ParsesSpecial: 1);
            var result = mtmd_tokenize(this, _chunks, &text, &bitmap, 1);
            mtmd_bitmap_free(bitmap);
            return result == 0 ? [.. Enumerable.Range(0, (int)mtmd_input_chunks_size(_chunks)).Select(ShapeOf)] : throw Failure("prepare the image");
        }
    }

    /// <summary>The embeddings of a chunk's cells, valid until the next call.</summary>
    /// <param name="length">The cells times the model's <see cref="ModelHandle.InputLength"/>.</param>
    /// <exception cref="ModelLoadException">libmtmd failed.</exception>
    public ReadOnlySpan<float> Encode(int chunk, int length) =>
        mtmd_encode_chunk(this, mtmd_input_chunks_get(_chunks, chunk)) == 0 ? new(mtmd_get_output_embd(this), length) : throw Failure("encode the image");

    protected override bool ReleaseHandle()
    {
        mtmd_input_chunks_free(_chunks);
        mtmd_free(handle);
        return true;
    }

    private ChunkShape ShapeOf(int index)
    {
        var chunk = mtmd_input_chunks_get(_chunks, index);
        if (mtmd_input_chunk_get_tokens_image(chunk) is not (not 0 and var image))
            return new(new ReadOnlySpan<int>(mtmd_input_chunk_get_tokens_text(chunk, out var count), (int)count).ToArray());
        var cells = (int)mtmd_input_chunk_get_n_tokens(chunk);
        var columns = mtmd_decode_use_mrope(this) == 0 ? 0 : mtmd_image_tokens_get_decoder_pos(image, 0, cells - 1).X + 1;
        for (var i = 0; i < cells && columns > 0; i++)
            if (mtmd_image_tokens_get_decoder_pos(image, 0, i) != new GridPosition(0, i % columns, i / columns, 0))
                throw new ModelLoadException("This kind of projector places an image's tokens in a way that is not supported.");
        return new([], cells, columns, IsCausal: mtmd_decode_use_non_causal(this, chunk) == 0);
    }

    private static ModelLoadException Failure(string task) => new($"llama.cpp cannot {task}: {LlamaLog.TakeErrors() ?? "no reason given"}.");

    /// <summary>mtmd_context_params, as in the build with ggml 0.18.0. Later builds are longer, and must not write behind it.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 256)]
    private struct Parameters
    {
        public byte UsesGpu, PrintsTimings;
        public int Threads;
        public nint ImageMarker, MediaMarker;
        public int FlashAttention;
        public byte WarmsUp;
        public int MinTokens, MaxTokens;
        public nint EvalCallback, EvalUser;
        public int BatchTokens;
        public nint ProgressCallback, ProgressUser;
    }

    private readonly record struct InputText(nint Text, nint Length, byte AddsSpecial, byte ParsesSpecial);

    private readonly record struct GridPosition(int Time, int X, int Y, int Z);

    [LibraryImport(LlamaLibrary.Mtmd, StringMarshalling = StringMarshalling.Utf8)]
    private static partial ProjectorHandle mtmd_init_from_file(string path, ModelHandle model, Parameters parameters);

    [LibraryImport(LlamaLibrary.Mtmd)] private static partial Parameters mtmd_context_params_default();
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial void mtmd_log_set(delegate* unmanaged[Cdecl]<int, nint, nint, void> callback, nint user);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial void mtmd_free(nint projector);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial nint mtmd_bitmap_init(int width, int height, ReadOnlySpan<byte> rgb);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial void mtmd_bitmap_free(nint bitmap);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial nint mtmd_input_chunks_init();
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial void mtmd_input_chunks_free(nint chunks);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial nint mtmd_input_chunks_size(nint chunks);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial nint mtmd_input_chunks_get(nint chunks, nint index);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial int mtmd_tokenize(ProjectorHandle projector, nint chunks, InputText* text, nint* bitmaps, nint count);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial int* mtmd_input_chunk_get_tokens_text(nint chunk, out nint count);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial nint mtmd_input_chunk_get_tokens_image(nint chunk);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial nint mtmd_input_chunk_get_n_tokens(nint chunk);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial GridPosition mtmd_image_tokens_get_decoder_pos(nint image, int first, nint index);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial byte mtmd_decode_use_mrope(ProjectorHandle projector);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial byte mtmd_decode_use_non_causal(ProjectorHandle projector, nint chunk);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial int mtmd_encode_chunk(ProjectorHandle projector, nint chunk);
    [LibraryImport(LlamaLibrary.Mtmd)] private static partial float* mtmd_get_output_embd(ProjectorHandle projector);
}
