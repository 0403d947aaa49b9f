using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Mesh.Inference.Native;

/// <summary>A loaded model. Contexts and adapters made of it keep it alive.</summary>
internal sealed unsafe partial class ModelHandle() : SafeHandle(0, ownsHandle: true)
{
    /// <summary>LLAMA_LOAD_MODE_NONE.</summary>
    private const int Unmapped = 0;

    /// <summary>llama.cpp keeps the pointers of its parameters.</summary>
    private DeviceLists* _lists;

    public override bool IsInvalid => handle == 0;

    /// <summary>What it computes with on the CPU.</summary>
    public KernelSet Kernels { get; private set; } = KernelSet.Any;

    public static ModelParams DefaultParams() => LlamaLibrary.Layout.Read(llama_model_default_params());

    /// <summary>Whether it has layers on a GPU.</summary>
    public bool IsOnGpu { get; private set; }

    /// <summary>Null where the model has one set of factors, or where llama.cpp chooses.</summary>
    public LongRope? Rope { get; private set; }

    /// <summary>Set where it has layers on a GPU, and crashes are remembered.</summary>
    public GpuCrashes.Watch? Crashes { get; set; }

    /// <summary>Lets tests play a failing device. It runs before each decode, and a result takes the place of that decode.</summary>
    public Func<ContextHandle, Batch, DecodeResult?>? BeforeDecode { get; set; }

    /// <param name="progress">Gets 0 to 1; answering false cancels.</param>
    /// <param name="split">Null: all stays with the CPU.</param>
    /// <exception cref="ModelLoadException">llama.cpp refused the file, or loading was cancelled.</exception>
    public static ModelHandle Load(
        string path, KernelSet kernels, Func<float, bool>? progress = null, WeightsSplit? split = null, bool withHead = false,
        LongRope? rope = null)
    {
        var model = Load(path, vocabularyOnly: false, kernels, progress, split, rope?.Override, withHead: withHead);
        model.Rope = rope;
        return model;
    }

    /// <param name="preTokenizer">In place of the one that the file names.</param>
    /// <exception cref="ModelLoadException">llama.cpp refused the file.</exception>
    public static ModelHandle LoadVocabulary(string path, string? preTokenizer) => Load(
        path, vocabularyOnly: true, KernelSet.Any, progress: null, split: null, preTokenizer is null ? null : new("tokenizer.ggml.pre", preTokenizer));

    /// <summary>The vocabulary and the shapes, without memory for the weights.</summary>
    /// <exception cref="ModelLoadException">llama.cpp refused the file.</exception>
    public static ModelHandle LoadShapes(string path) =>
        Load(path, vocabularyOnly: false, KernelSet.Any, progress: null, split: null, replaced: null, shapesOnly: true);

    private static ModelHandle Load(
        string path, bool vocabularyOnly, KernelSet kernels, Func<float, bool>? progress, WeightsSplit? split, HeaderOverride? replaced,
        bool shapesOnly = false, bool withHead = false)
    {
        LlamaLibrary.EnsureLoaded();
        var gpus = (split ??= WeightsSplit.Cpu).Gpus;
        if (gpus.Count > 0)
            NativeExceptions.MakeFatal();
        // Without a list, even an empty one, llama.cpp prepares every GPU, takes memory there and computes long prompts there.
        var lists = (DeviceLists*)NativeMemory.AllocZeroed((nuint)sizeof(DeviceLists));
        for (var i = 0; i < gpus.Count; i++)
            (lists->Devices[i], lists->Shares[i]) = (gpus[i].Device.Handle, gpus[i].Layers);
        var parameters = DefaultParams();
        // A callback makes llama.cpp wait for the GPU, and the CPU would have nothing to compute.
        kernels = split.IsWhole ? new(kernels.Variant) : kernels;
        parameters.UseExtraBuffers = kernels.Repacks ? (byte)1 : (byte)0;
        parameters.LoadMtp = withHead ? (byte)1 : (byte)0;
        parameters.VocabOnly = vocabularyOnly ? (byte)1 : (byte)0;
        (parameters.GpuLayers, parameters.Devices, parameters.TensorSplit) = (gpus.Sum(gpu => gpu.Layers), (nint)lists->Devices, (nint)lists->Shares);
        if (split.CpuTensors is { } pattern)
        {
            (lists->CpuPattern, lists->CpuBuffers) = (Marshal.StringToCoTaskMemUTF8(pattern), ggml_backend_cpu_buffer_type());
            parameters.TensorBufferOverrides = (nint)(&lists->CpuPattern);
        }
        if (!split.MayMap(LlamaLibrary.Build?.Backend))
            parameters.LoadMode = Unmapped;
        if (shapesOnly)
            (parameters.NoAlloc, parameters.LoadMode) = (1, Unmapped);
        // An empty one ends the list.
        var overrides = stackalloc HeaderOverride[] { replaced ?? default, default };
        if (replaced is not null)
            parameters.KvOverrides = (nint)overrides;
        var user = progress is null ? default : GCHandle.Alloc(progress);
        try
        {
            if (progress is not null)
            {
                parameters.ProgressCallback = &OnProgress;
                parameters.ProgressUser = GCHandle.ToIntPtr(user);
            }
            using var use = CpuKernels.Enter(kernels.Variant);
            using var change = ResidentMemory.BeginChange();
            LlamaLog.TakeErrors();
            var model = llama_model_load_from_file(path, LlamaLibrary.Layout.Write(parameters));
            (model.Kernels, model.IsOnGpu) = (kernels, gpus.Count > 0);
            if (!model.IsInvalid)
            {
                model._lists = lists;
                lists = null;
                return model;
            }
            model.Dispose();
            var name = Path.GetFileName(path);
            throw new ModelLoadException($"llama.cpp cannot load '{name}': {LlamaLog.TakeErrors()?.Replace(path, name) ?? "no reason given"}.");
        }
        finally
        {
            if (user.IsAllocated)
                user.Free();
            Free(lists);
        }
    }

    /// <summary>The vocabulary; valid while this handle is.</summary>
    public nint Vocabulary => llama_model_get_vocab(this);

    public int TrainedContext => llama_model_n_ctx_train(this);

    public int EmbeddingLength => llama_model_n_embd_out(this);

    /// <summary>Scores that a reranker or classifier gives a text.</summary>
    public int Classes => (int)llama_model_n_cls_out(this);

    public long Size => (long)llama_model_size(this);

    public long Parameters => (long)llama_model_n_params(this);

    public string? ChatTemplate => llama_model_chat_template(this, 0) is var text and not 0 ? LlamaLibrary.Text(text) : null;

    public bool HasDecoder => llama_model_has_decoder(this) != 0 && llama_model_has_encoder(this) == 0;

    /// <summary>Its memory is a state, at least in part: it can be dropped whole but not cut or shared in the middle.</summary>
    public bool IsRecurrent => llama_model_is_recurrent(this) != 0 || llama_model_is_hybrid(this) != 0;

    /// <summary>Positions that its sliding layers attend to; 0 without such layers.</summary>
    public int Window => llama_model_n_swa(this);

    /// <summary>llama_rope_type: 0 turns adjacent numbers, 2 halves.</summary>
    public int RopeType => llama_model_rope_type(this);

    /// <summary>M-RoPE: an embedding in a batch has four positions.</summary>
    public bool HasGridPositions => RopeType is 8 or 40;

    /// <summary>Numbers of an embedding in a batch.</summary>
    public int InputLength => llama_model_n_embd_inp(this);

    protected override bool ReleaseHandle()
    {
        using var change = ResidentMemory.BeginChange();
        llama_model_free(handle);
        Free(_lists);
        return true;
    }

    private static void Free(DeviceLists* lists)
    {
        if (lists is not null)
            Marshal.FreeCoTaskMem(lists->CpuPattern);
        NativeMemory.Free(lists);
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct DeviceLists
    {
        /// <summary>Ends with 0.</summary>
        public fixed long Devices[GpuDevices.Max + 1];
        public fixed float Shares[GpuDevices.Max];

        /// <summary>One llama_model_tensor_buft_override, and the empty one that ends their list.</summary>
        public nint CpuPattern, CpuBuffers, EndPattern, EndBuffers;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static byte OnProgress(float share, nint user)
    {
        try
        {
            return ((Func<float, bool>)GCHandle.FromIntPtr(user).Target!)(share) ? (byte)1 : (byte)0;
        }
        catch (Exception)
        {
            return 0;
        }
    }

    [LibraryImport(LlamaLibrary.GgmlBase)] private static partial nint ggml_backend_cpu_buffer_type();
    [LibraryImport(LlamaLibrary.Name)] private static partial NativeModelParams llama_model_default_params();
    [LibraryImport(LlamaLibrary.Name, StringMarshalling = StringMarshalling.Utf8)] private static partial ModelHandle llama_model_load_from_file(string path, NativeModelParams parameters);
    [LibraryImport(LlamaLibrary.Name)] private static partial void llama_model_free(nint model);
    [LibraryImport(LlamaLibrary.Name)] private static partial nint llama_model_get_vocab(ModelHandle model);
    [LibraryImport(LlamaLibrary.Name)] private static partial int llama_model_n_ctx_train(ModelHandle model);
    [LibraryImport(LlamaLibrary.Name)] private static partial int llama_model_n_swa(ModelHandle model);
    [LibraryImport(LlamaLibrary.Name)] private static partial int llama_model_n_embd_inp(ModelHandle model);
    [LibraryImport(LlamaLibrary.Name)] private static partial int llama_model_n_embd_out(ModelHandle model);
    [LibraryImport(LlamaLibrary.Name)] private static partial uint llama_model_n_cls_out(ModelHandle model);
    [LibraryImport(LlamaLibrary.Name)] private static partial ulong llama_model_size(ModelHandle model);
    [LibraryImport(LlamaLibrary.Name)] private static partial ulong llama_model_n_params(ModelHandle model);
    [LibraryImport(LlamaLibrary.Name)] private static partial nint llama_model_chat_template(ModelHandle model, nint name);
    [LibraryImport(LlamaLibrary.Name)] private static partial byte llama_model_is_recurrent(ModelHandle model);
    [LibraryImport(LlamaLibrary.Name)] private static partial byte llama_model_is_hybrid(ModelHandle model);
    [LibraryImport(LlamaLibrary.Name)] private static partial byte llama_model_has_encoder(ModelHandle model);
    [LibraryImport(LlamaLibrary.Name)] private static partial int llama_model_rope_type(ModelHandle model);
    [LibraryImport(LlamaLibrary.Name)] private static partial byte llama_model_has_decoder(ModelHandle model);
}
