using System.Runtime.InteropServices;

namespace Mesh.Inference.Native;

/// <summary>A context with its K/V cache. One thread at a time; keeps its model alive.</summary>
internal sealed unsafe partial class ContextHandle() : SafeHandle(0, ownsHandle: true)
{
    public const int AllSequences = -1;

    private ModelHandle? _model;
    private KernelTap? _kernels;

    public override bool IsInvalid => handle == 0;

    public static ContextParams DefaultParams() => LlamaLibrary.Layout.Read(llama_context_default_params());

    /// <exception cref="ModelLoadException">The context cannot be made, mostly for want of memory.</exception>
    public static ContextHandle Create(ModelHandle model, ContextParams parameters)
    {
        // The header's value was replaced, and YaRN still needs it.
        if (model.Rope is { } rope)
            parameters.YarnOriginalContext = (uint)rope.OriginalContext;
        var kernels = model.Kernels.Own is { } instructions ? new KernelTap(instructions, ref parameters) : null;
        var held = false;
        model.DangerousAddRef(ref held);
        using var use = CpuKernels.Enter(model.Kernels.Variant);
        using var work = model.Crashes?.Enter() ?? default;
        LlamaLog.TakeErrors();
        var context = llama_init_from_model(model, LlamaLibrary.Layout.Write(parameters));
        if (!context.IsInvalid)
        {
            (context._model, context._kernels) = (model, kernels);
            return context;
        }
        context.Dispose();
        kernels?.Dispose();
        model.DangerousRelease();
        throw new ModelLoadException($"llama.cpp cannot make a context: {LlamaLog.TakeErrors() ?? "no reason given"}.");
    }

    /// <summary>The context of the model's draft head. It computes with this one's threads, and ends with it.</summary>
    public ContextHandle? Head { get; set; }

    public int Cells => (int)llama_n_ctx(this);

    public int BatchTokens => (int)llama_n_batch(this);

    /// <summary>Of each sequence's recurrent state; 0 where this build has none for the model.</summary>
    public int Snapshots => (int)llama_n_rs_seq(this);

    public nint Memory => llama_get_memory(this);

    /// <summary>A decode has failed in it, through no fault of the batch. Nothing that it holds can be trusted.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Returns when the batch is computed, also on a GPU, so that its time can be measured.</summary>
    public DecodeResult Decode(Batch batch)
    {
        using var work = _model!.Crashes?.Enter() ?? default;
        var failures = LlamaLog.GpuFailures;
        var result = _model.BeforeDecode?.Invoke(this, batch) ?? llama_decode(this, batch);
        if (_model.IsOnGpu)
            llama_synchronize(this);
        HasFailed |= result < DecodeResult.InvalidBatch || LlamaLog.GpuFailures != failures || _kernels is { HasFailed: true };
        return HasFailed ? DecodeResult.ComputeFailed : result;
    }

    /// <summary>The logits row of a batch entry whose output flag was set; valid until the next decode.</summary>
    public ReadOnlySpan<float> Logits(int batchIndex, int vocabulary) => new(llama_get_logits_ith(this, batchIndex), vocabulary);

    /// <summary>The pooled embedding of a sequence; valid until the next decode.</summary>
    public ReadOnlySpan<float> SequenceEmbedding(int sequence, int length) => new(llama_get_embeddings_seq(this, sequence), length);

    /// <summary>The final hidden state of a batch entry, where nothing is pooled; valid until the next decode.</summary>
    public ReadOnlySpan<float> TokenEmbedding(int batchIndex, int length) => new(llama_get_embeddings_ith(this, batchIndex), length);

    public bool Remove(int sequence, int from, int to = -1) => llama_memory_seq_rm(Memory, sequence, from, to) != 0;

    public void Share(int source, int target, int from = 0, int to = -1) => llama_memory_seq_cp(Memory, source, target, from, to);

    /// <summary>The first position that all layers hold of a sequence; -1 where it is empty.</summary>
    public int FirstPosition(int sequence) => llama_memory_seq_pos_min(Memory, sequence);

    public int LastPosition(int sequence) => llama_memory_seq_pos_max(Memory, sequence);

    /// <summary>All that the cache holds of a sequence, in llama.cpp's own form.</summary>
    /// <exception cref="InvalidOperationException">llama.cpp could not write it.</exception>
    public byte[] State(int sequence)
    {
        var state = new byte[(int)llama_state_seq_get_size(this, sequence)];
        fixed (byte* bytes = state)
            if (llama_state_seq_get_data(this, bytes, (nuint)state.Length, sequence) != (nuint)state.Length)
                throw new InvalidOperationException($"llama.cpp could not write the state of sequence {sequence}.");
        return state;
    }

    /// <summary>The size of what <see cref="Save"/> writes.</summary>
    public long SavedBytes(int sequence, StatePart part = StatePart.Whole) =>
        (long)(sequence == AllSequences ? llama_state_get_size(this) : llama_state_seq_get_size_ext(this, sequence, part));

    /// <summary>What the cache holds of a sequence, or of all (<see cref="AllSequences"/>): where it is in the cells, and no logits.</summary>
    /// <param name="folder">Where the bytes get a file; null: they stay in memory.</param>
    /// <exception cref="InvalidOperationException">llama.cpp could not write it.</exception>
    public NativeBlock Save(int sequence, StatePart part = StatePart.Whole, string? folder = null)
    {
        var length = (nuint)SavedBytes(sequence, part);
        var block = folder is null ? new(length) : NativeBlock.InFile(length, folder);
        if (TrySave(sequence, block, part))
            return block;
        block.Dispose();
        throw new InvalidOperationException($"llama.cpp could not write the state of sequence {sequence}.");
    }

    /// <summary>As <see cref="Save"/>, into a block of <see cref="SavedBytes"/>.</summary>
    public bool TrySave(int sequence, NativeBlock block, StatePart part) => block.Length > 0 && block.Length == (sequence == AllSequences
        ? llama_state_get_data(this, block.Address, block.Length)
        : llama_state_seq_get_data_ext(this, block.Address, block.Length, sequence, part));

    /// <summary>Replaces that part of a sequence by what was saved, here or in another context of the model.</summary>
    /// <returns>False: there is no room. The sequence may then hold a part of it.</returns>
    public bool Restore(int sequence, NativeBlock saved, StatePart part = StatePart.Whole) => saved.Length == (sequence == AllSequences
        ? llama_state_set_data(this, saved.Address, saved.Length)
        : llama_state_seq_set_data_ext(this, saved.Address, saved.Length, sequence, part));

    public void Clear() => llama_memory_clear(Memory, 0);

    public void UseThreads(int threads)
    {
        llama_set_n_threads(this, threads, threads);
        Head?.UseThreads(threads);
    }

    /// <summary>False: the entries of a batch see each other, also those that come later.</summary>
    public void SetCausal(bool isCausal) => llama_set_causal_attn(this, isCausal ? (byte)1 : (byte)0);

    public void Attach(ThreadPoolHandle pool)
    {
        llama_attach_threadpool(this, pool, pool);
        Head?.Attach(pool);
    }

    public void SetAdapters(ReadOnlySpan<nint> adapters, ReadOnlySpan<float> scales)
    {
        fixed (nint* a = adapters)
        fixed (float* s = scales)
            if (llama_set_adapters_lora(this, a, (nuint)adapters.Length, s) != 0)
                throw new ModelLoadException("llama.cpp refused the adapters.");
    }

    protected override bool ReleaseHandle()
    {
        Head?.Dispose();
        llama_free(handle);
        _kernels?.Dispose();
        _model?.DangerousRelease();
        return true;
    }

    [LibraryImport(LlamaLibrary.Name)] private static partial NativeContextParams llama_context_default_params();
    [LibraryImport(LlamaLibrary.Name)] private static partial ContextHandle llama_init_from_model(ModelHandle model, NativeContextParams parameters);
    [LibraryImport(LlamaLibrary.Name)] private static partial void llama_free(nint context);
    [LibraryImport(LlamaLibrary.Name)] private static partial uint llama_n_ctx(ContextHandle context);
    [LibraryImport(LlamaLibrary.Name)] private static partial uint llama_n_batch(ContextHandle context);
    [LibraryImport(LlamaLibrary.Name)] private static partial uint llama_n_rs_seq(ContextHandle context);
    [LibraryImport(LlamaLibrary.Name)] private static partial nint llama_get_memory(ContextHandle context);
    [LibraryImport(LlamaLibrary.Name)] private static partial DecodeResult llama_decode(ContextHandle context, Batch batch);
    [LibraryImport(LlamaLibrary.Name)] private static partial void llama_synchronize(ContextHandle context);
    [LibraryImport(LlamaLibrary.Name)] private static partial void llama_set_causal_attn(ContextHandle context, byte isCausal);
    [LibraryImport(LlamaLibrary.Name)] private static partial float* llama_get_logits_ith(ContextHandle context, int index);
    [LibraryImport(LlamaLibrary.Name)] private static partial float* llama_get_embeddings_seq(ContextHandle context, int sequence);
    [LibraryImport(LlamaLibrary.Name)] private static partial float* llama_get_embeddings_ith(ContextHandle context, int index);
    [LibraryImport(LlamaLibrary.Name)] private static partial byte llama_memory_seq_rm(nint memory, int sequence, int from, int to);
    [LibraryImport(LlamaLibrary.Name)] private static partial void llama_memory_seq_cp(nint memory, int source, int target, int from, int to);
    [LibraryImport(LlamaLibrary.Name)] private static partial int llama_memory_seq_pos_min(nint memory, int sequence);
    [LibraryImport(LlamaLibrary.Name)] private static partial int llama_memory_seq_pos_max(nint memory, int sequence);
    [LibraryImport(LlamaLibrary.Name)] private static partial nuint llama_state_seq_get_size(ContextHandle context, int sequence);
    [LibraryImport(LlamaLibrary.Name)] private static partial nuint llama_state_seq_get_data(ContextHandle context, byte* state, nuint length, int sequence);
    [LibraryImport(LlamaLibrary.Name)] private static partial nuint llama_state_seq_get_size_ext(ContextHandle context, int sequence, StatePart part);
    [LibraryImport(LlamaLibrary.Name)] private static partial nuint llama_state_seq_get_data_ext(ContextHandle context, byte* state, nuint length, int sequence, StatePart part);
    [LibraryImport(LlamaLibrary.Name)] private static partial nuint llama_state_seq_set_data_ext(ContextHandle context, byte* state, nuint length, int sequence, StatePart part);
    [LibraryImport(LlamaLibrary.Name)] private static partial nuint llama_state_get_size(ContextHandle context);
    [LibraryImport(LlamaLibrary.Name)] private static partial nuint llama_state_get_data(ContextHandle context, byte* state, nuint length);
    [LibraryImport(LlamaLibrary.Name)] private static partial nuint llama_state_set_data(ContextHandle context, byte* state, nuint length);
    [LibraryImport(LlamaLibrary.Name)] private static partial void llama_memory_clear(nint memory, byte data);
    [LibraryImport(LlamaLibrary.Name)] private static partial void llama_attach_threadpool(ContextHandle context, ThreadPoolHandle pool, ThreadPoolHandle batchPool);
    [LibraryImport(LlamaLibrary.Name)] private static partial void llama_set_n_threads(ContextHandle context, int threads, int batchThreads);
    [LibraryImport(LlamaLibrary.Name)] private static partial int llama_set_adapters_lora(ContextHandle context, nint* adapters, nuint count, float* scales);
}

/// <summary>llama_state_seq_flags.</summary>
internal enum StatePart : uint
{
    Whole = 0,

    /// <summary>Only what cannot be cut: the state of recurrent layers, and the window of sliding layers.</summary>
    Checkpoint = 1,
}
