using Mesh.Contracts.Experts;
using Mesh.Contracts.Settings;
using Mesh.Contracts.Tokens;
using Mesh.Inference.Windows;
using Mesh.Templates;

namespace Mesh.Inference;

/// <summary>Compiles a <see cref="Contracts.Steps.StepSampling.Form"/>. The result makes a constraint at the answer's start.</summary>
public delegate Func<ITokenConstraint?> FormCompiler(ITokenizer tokenizer, byte[] form);

/// <summary>Whose kernels compute on the CPU.</summary>
public enum KernelSource
{
    Auto,
    Ggml,
}

/// <summary>How experts are loaded and decoded. Section <c>Mesh:Inference</c>.</summary>
public sealed record InferenceOptions
{
    /// <summary>Threads per expert. Default: idle cores, while they add speed.</summary>
    public int? Threads { get; init; }

    /// <summary>Gives each expert the cores divided by this. Default: shared on demand.</summary>
    public int? ExpertsOnMachine { get; init; }

    /// <summary>File through which a machine's workers share cores.</summary>
    /// <remarks>Created if missing. Without it, a worker shares the cores among its own experts only.</remarks>
    public string? CoresFile { get; init; }

    /// <summary>Experts in the catalogue. No setting: the host gives it.</summary>
    public int Neighbours { get; init; } = 1;

    /// <summary>Context window in tokens, at least 8. Default: the model's, up to 262144, as memory allows.</summary>
    /// <remarks>A GPU keeps room for a value that is set. Encoders, rerankers and deterministic experts get at most 8,192 by default.</remarks>
    public int? MaxContext { get; init; }

    /// <summary>Sessions in an expert's KV cache. 1 to 255.</summary>
    /// <remarks>Active or finished; fewer where recurrent states or sliding windows take too much memory.</remarks>
    public int MaxSequences { get; init; } = 64;

    /// <summary>KV cache per expert. One full session always fits.</summary>
    /// <remarks>Allocated as sessions need it. Recurrent states, checkpoints and finished sessions take more, as far as the memory budget allows.</remarks>
    public long CacheBytes { get; init; } = 256L << 20;

    /// <summary><c>f16</c>, or <c>q8_0</c> for a KV cache of about half the size. Default: <c>f16</c>, unless the model nearly fills its GPU.</summary>
    /// <remarks>A model whose heads are no multiple of 32 numbers long keeps <c>f16</c>, and the log says so.</remarks>
    public string? CacheType { get; init; }

    /// <summary>CPU kernels: <c>Auto</c> (the mesh's own where they serve a model) or <c>Ggml</c> (only llama.cpp's).</summary>
    public KernelSource Kernels { get; init; } = KernelSource.Auto;

    /// <summary>With what people voted for this model.</summary>
    public InferenceOptions For(ExpertSpec spec) =>
        spec.Tuning is { } voted ? this with { CacheType = voted.CacheType ?? CacheType, MaxContext = voted.ContextLength ?? MaxContext } : this;

    /// <summary>Folder of the prompt cache. Empty: off. Default: <c>DATA/anchors</c>.</summary>
    /// <remarks>It holds conversations, also over a restart. Created if missing, for its owner alone.</remarks>
    public string? PromptCacheFolder { get; init; }

    /// <summary>Maximum size of the prompt cache on disk. 0: off, as under AppHost unless this or the folder is set.</summary>
    /// <remarks>It never takes more than half of the free space. The least recently used blocks go first.</remarks>
    public long PromptCacheBytes { get; init; } = 10L << 30;

    /// <summary>Maximum bytes of memory per expert. 0: the machine's budget.</summary>
    public long MemoryBudget { get; init; }

    /// <summary>Maximum bytes that models take of each GPU. 0: what is free, less 1 GiB.</summary>
    public long GpuBudget { get; init; }

    /// <summary>Where the workers of a machine note their use of its GPUs; null: nowhere. No setting: the host gives it.</summary>
    public string? GpuFolder { get; init; }

    /// <summary>The assembly that runs the image encoder; null: no expert sees. No setting: the host gives it.</summary>
    public string? EncoderProgram { get; init; }

    /// <summary>Why no draft head is used, as a sentence; null: it may be. No setting: the host gives it.</summary>
    public string? HeadRefusal { get; init; }

    /// <summary>All main memory of the machine or its container; 0: not known. No setting: the host gives it.</summary>
    public long MachineBytes { get; init; }

    /// <summary>Maximum tokens per decode. 32 to 8192. Default: 512, and up to 2048 on a GPU with room.</summary>
    public int? BatchTokens { get; init; }

    /// <summary>How long a prompt is read before answers get as long.</summary>
    /// <remarks>Rounded up to an efficient batch, of at least 64 tokens.</remarks>
    public TimeSpan PromptShare { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Idle time after which a session may be evicted.</summary>
    /// <remarks>Only when all sequences are taken. A router that dies does not close its sessions.</remarks>
    public TimeSpan SessionIdle { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The workers' half of <c>Mesh__Deterministic</c>.</summary>
    /// <remarks>One session at a time, a fixed batch shape and nothing shared.</remarks>
    public bool Deterministic { get; init; }

    /// <summary>
    /// When a batch starts: <c>AtOnce</c>, <c>AllExpected</c> (waits for active sessions), <c>Auto</c> (the faster of these),
    /// <c>HalfDecode</c> (waits at most half a decode) or <c>Phases</c> (oscillators).
    /// </summary>
    /// <remarks><c>AllExpected</c> waits up to one decode for the sessions that were just answered. <c>Auto</c> tries both now and then.</remarks>
    public WindowPolicy BatchWindow { get; init; } = WindowPolicy.AtOnce;

    /// <summary>The phases of the experts of a process, for those whose windows follow them and for who looks at them; null where nobody turns them. No setting: the host gives it.</summary>
    public IPhases? Phases { get; init; }

    /// <summary>Null: experts foresee draws without their constraints. No setting: the host gives it.</summary>
    public FormCompiler? Forms { get; init; }

    /// <summary>In place of one by <see cref="BatchWindow"/>, for a single lane.</summary>
    internal BatchWindow? Window { get; init; }

    /// <summary>This expert is meant for a GPU.</summary>
    internal bool UsesGpu { get; init; }

    /// <summary>What this expert's draft head adds to its weights, and to each lane; null without one.</summary>
    internal (long Loaded, long Lane)? HeadBytes { get; init; }

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Copies of these options share it.</summary>
    internal Precedence Precedence { get; init; } = new();

    /// <summary>The size of a batch that memory is planned for, in tokens.</summary>
    public int PlannedBatch() => BatchTokens ?? 512;

    /// <exception cref="ModelLoadException">An option is out of its range; all of them are named.</exception>
    internal void Validate()
    {
        var faults = new List<string>();
        Check(Threads is null or >= 1, $"Threads is {Threads}; give 1 or more");
        Check(ExpertsOnMachine is null or >= 1, $"ExpertsOnMachine is {ExpertsOnMachine}; give 1 or more");
        Check(MaxContext is null or >= 8, $"MaxContext is {MaxContext}; give 8 or more");
        Check(MaxSequences is >= 1 and <= 255, $"MaxSequences is {MaxSequences}; give 1 to 255");
        Check(CacheBytes >= 0, $"CacheBytes is {CacheBytes}; give 0 or more");
        Check(CacheType is null or "f16" or "q8_0", $"CacheType is '{CacheType}'; give f16 or q8_0");
        Check(Enum.IsDefined(Kernels), $"Kernels is {Kernels}; give Auto or Ggml");
        Check(MemoryBudget >= 0, $"MemoryBudget is {MemoryBudget}; give 0 or more");
        Check(GpuBudget >= 0, $"GpuBudget is {GpuBudget}; give 0 or more");
        Check(PromptCacheBytes >= 0, $"PromptCacheBytes is {PromptCacheBytes}; give 0 or more");
        Check(BatchTokens is null or (>= 32 and <= 8192), $"BatchTokens is {BatchTokens}; give 32 to 8192");
        Check(PromptShare > TimeSpan.Zero, $"PromptShare is {PromptShare}; give more than 0");
        Check(SessionIdle > TimeSpan.Zero, $"SessionIdle is {SessionIdle}; give more than 0");
        Check(Enum.IsDefined(BatchWindow), $"BatchWindow is {BatchWindow}; give {string.Join(", ", Enum.GetNames<WindowPolicy>())}");
        Check(BatchWindow != WindowPolicy.Phases || Phases is not null, "BatchWindow is Phases, and nobody turns the phases");
        if (faults.Count > 0)
            throw new ModelLoadException($"Mesh:Inference: {string.Join("; ", faults)}.");

        void Check(bool sound, string fault)
        {
            if (!sound)
                faults.Add(fault);
        }
    }

    internal int ThreadsFor(int? wanted) =>
        Math.Clamp(wanted ?? Threads ?? Environment.ProcessorCount / (ExpertsOnMachine ?? 1), 1, Environment.ProcessorCount);

    /// <summary>Sessions that a small model computes at once, each on one core.</summary>
    internal int LanesOfSmallModel => Threads ?? Environment.ProcessorCount / (ExpertsOnMachine ?? Neighbours);
}
