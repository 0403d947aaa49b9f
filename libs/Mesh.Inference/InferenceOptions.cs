using Mesh.Inference.Windows;

namespace Mesh.Inference;

/// <summary>How experts are loaded and decoded. Section <c>Mesh:Inference</c>.</summary>
public sealed record InferenceOptions
{
    /// <summary>Threads per expert, 1 to the machine's cores; null: as many as are free and pay, decode by decode.</summary>
    public int? Threads { get; init; }

    /// <summary>Gives each expert the cores divided by this, 1 or more; null: experts share them by need.</summary>
    public int? ExpertsOnMachine { get; init; }

    /// <summary>File in which the workers of a machine tell each other when they compute, made where it is missing; null: each shares the cores among its own experts only.</summary>
    public string? CoresFile { get; init; }

    /// <summary>Experts in the catalogue. No setting: the host gives it.</summary>
    public int Neighbours { get; init; } = 1;

    /// <summary>
    /// Most tokens of one session, 8 or more. Their memory is reserved where it fits. Null: the model's own context, up to 262,144 tokens, as far as the expert's share of
    /// the spare memory allows; 8,192 at most for encoders, rerankers and deterministic experts.
    /// </summary>
    public int? MaxContext { get; init; }

    /// <summary>This expert's share of the memory that no weights take; null: all of it. No setting: the host gives it.</summary>
    public long? SpareBytes { get; init; }

    /// <summary>Sessions an expert keeps in its cache at once, active or finished, 1 to 255; fewer where recurrent states take too much memory.</summary>
    public int MaxSequences { get; init; } = 64;

    /// <summary>Bytes of K/V cache per expert, taken as sessions need them; one session of full length always fits. Recurrent states may take as much again, or four of them if that is more. Where all of it is in use, half as much again keeps what finished sessions left.</summary>
    public long CacheBytes { get; init; } = 256L << 20;

    /// <summary>Folder for anchors: what several prompts begin with, computed once and found again after a restart. Made where it is missing, and for its owner alone; null keeps none.</summary>
    public string? AnchorsFolder { get; init; }

    /// <summary>Bytes that all anchors in the folder may take; those unused for longest go first. 0 keeps none.</summary>
    public long AnchorBytes { get; init; } = 1L << 30;

    /// <summary>Bytes of weights and cache that one expert may take; 0 is no limit.</summary>
    public long MemoryBudget { get; init; }

    /// <summary>Most tokens in one llama_decode.</summary>
    public int BatchTokens { get; init; } = 512;

    /// <summary>Longest that single tokens of other sessions shall wait for prompts in their batch; above 0.</summary>
    public TimeSpan PromptShare { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>A session unused for this long gives way to a new one when all sequences are taken: routers die without saying goodbye.</summary>
    public TimeSpan SessionIdle { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>One session at a time, fixed batch shape, nothing shared: the same tokens whatever else runs. Slower.</summary>
    public bool Deterministic { get; init; }

    /// <summary>When a batch begins: <c>AtOnce</c>; <c>AllExpected</c> waits up to a decode for the sessions that were just answered; <c>Auto</c> tries both now and then and keeps the faster; <c>Phases</c> waits for the expert's phase.</summary>
    public WindowPolicy BatchWindow { get; init; } = WindowPolicy.AtOnce;

    /// <summary>The phases of the experts of a process, for those whose windows follow them and for who looks at them; null where nobody turns them. No setting: the host gives it.</summary>
    public IPhases? Phases { get; init; }

    /// <summary>In place of one by <see cref="BatchWindow"/>, for a single lane.</summary>
    internal BatchWindow? Window { get; init; }

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <exception cref="ModelLoadException">An option is out of its range; all of them are named.</exception>
    internal void Validate()
    {
        var faults = new List<string>();
        Check(Threads is null or >= 1, $"Threads is {Threads}; give 1 or more");
        Check(ExpertsOnMachine is null or >= 1, $"ExpertsOnMachine is {ExpertsOnMachine}; give 1 or more");
        Check(MaxContext is null or >= 8, $"MaxContext is {MaxContext}; give 8 or more");
        Check(MaxSequences is >= 1 and <= 255, $"MaxSequences is {MaxSequences}; give 1 to 255");
        Check(CacheBytes >= 0, $"CacheBytes is {CacheBytes}; give 0 or more");
        Check(MemoryBudget >= 0, $"MemoryBudget is {MemoryBudget}; give 0 or more");
        Check(AnchorBytes >= 0, $"AnchorBytes is {AnchorBytes}; give 0 or more");
        Check(BatchTokens is >= 32 and <= 8192, $"BatchTokens is {BatchTokens}; give 32 to 8192");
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
