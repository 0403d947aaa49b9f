using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;

namespace Mesh.Inference.Loading;

/// <summary>What loading an expert will take, reckoned from its header before anything is loaded.</summary>
/// <param name="Embeddings">An encoder has no sessions: no cache and no lanes.</param>
/// <param name="Cells">Positions that the shared K/V cache may grow to.</param>
/// <param name="ReservedCells">Those of them that count in <paramref name="MemoryBytes"/>.</param>
/// <param name="MostSequences">Sessions it can keep at once.</param>
/// <param name="MemoryBytes">Weights, adapters, K/V cache and the states of recurrent layers.</param>
/// <param name="CellBytes">Of one position in the K/V cache.</param>
/// <param name="StateBytes">Of one sequence's state in recurrent layers.</param>
/// <param name="SharesCores">Nobody asked for this number of threads: it may be all cores, and less while others compute.</param>
/// <param name="Lanes">How many decode loops share the model, each with a part of the cells.</param>
/// <param name="IsExact">
/// Every session has a stream of cells of its own and is decoded alone, in one shape, so that what others do changes no bit of it. In one cache for all,
/// where the others' cells lie changes the order of sums, and a rounded sum now and then the most probable token.
/// The price is a larger cache, and prefixes that are not shared.
/// </param>
internal sealed record ModelPlan(
    GgufFile File, ModelFacts Facts, EmbeddingFacts Embeddings, ContextPlan Context, int Cells, int ReservedCells, int MostSequences, long MemoryBytes,
    long CellBytes, long StateBytes, int Threads, bool SharesCores, int Lanes, bool IsExact)
{
    /// <summary>Below this a second thread costs more in waiting than it computes: measured, a 5 MB model decodes half as fast on two.</summary>
    private const long SmallModel = 32 << 20;

    private const int MostLanes = 4;

    /// <summary>Recurrent states that are made even where the cache's budget is too small for them, if there is memory: with fewer, sessions soon wait for each other.</summary>
    private const int FewStates = 4;

    /// <summary>Bounds the positions of a model that keeps nothing for them.</summary>
    private const long LeastPerToken = 64;

    /// <exception cref="ModelLoadException">The file cannot be used or takes more than the budget.</exception>
    public static ModelPlan Make(ExpertSpec spec, InferenceOptions options)
    {
        options.Validate();
        var file = GgufFile.Read(spec.ModelPath);
        var facts = ModelFacts.Read(file);
        foreach (var adapter in spec.Adapters)
            AdapterFile.Check(adapter);
        if (spec.ContextLength is < 8)
            throw new ModelLoadException($"A context of {spec.ContextLength} tokens is too short; give at least 8.");
        var embeddings = EmbeddingFacts.Read(file, facts.Architecture);
        var (perToken, perState) = embeddings.IsEncoder ? default : (facts.CacheBytesPerToken(file), RecurrentState.BytesPerSequence(file, facts));
        var weights = file.Length + spec.Adapters.Sum(a => new FileInfo(a.Path).Length);
        var grows = !options.Deterministic && !embeddings.IsEncoder && embeddings.Pooling != Pooling.Rank;
        var context = ContextPlan.Make(spec, options, facts.TrainedContext, perToken, weights + perState, grows);
        var isSmall = spec.Threads is null && options.Threads is null && file.Length < SmallModel;
        // A small model gains next to nothing by batches, and streams for all of its sessions are cheap.
        var perSession = context.Length * Math.Max(perToken, LeastPerToken) + perState;
        var isExact = options.Deterministic || (isSmall && spec.GpuLayers == 0 && options.MaxSequences * perSession <= options.CacheBytes);
        // Room for several sessions, within the cache's budget, but always for one of full length.
        var cells = isExact && !options.Deterministic
            ? options.MaxSequences * context.Length
            : (int)Math.Clamp(perToken == 0 ? long.MaxValue : options.CacheBytes / perToken, context.Reserved, Math.Min(8L * context.Reserved, 1 << 20));
        var sequences = States(perState, options, weights + cells * perToken);
        if (isExact)
            sequences = Math.Min(sequences, cells / context.Length);
        var memory = weights + cells * perToken + sequences * perState;
        if (options.MemoryBudget > 0 && memory > options.MemoryBudget)
            throw new ModelLoadException($"It takes {memory >> 20} MiB (weights and cache); {options.MemoryBudget >> 20} MiB are left of this worker's budget.");
        var threads = isSmall ? 1 : options.ThreadsFor(spec.Threads);
        var sharesCores = threads > 1 && spec.Threads is null && options is { Threads: null, ExpertsOnMachine: null, Deterministic: false };
        if (embeddings.IsEncoder)
            return new(file, facts, embeddings, context, Cells: 0, ReservedCells: 0, MostSequences: 0, memory, perToken, perState, threads, sharesCores, Lanes: 0, IsExact: true);
        var mostCells = Math.Max(cells, context.Length);
        // A small model uses several cores by working on several sessions at once, each on one of them: nobody waits for anybody.
        var lanes = isSmall && !options.Deterministic && spec.GpuLayers == 0
            ? Math.Clamp(options.LanesOfSmallModel, 1, Math.Min(MostLanes, Math.Min(mostCells / context.Length, sequences)))
            : 1;
        return new(file, facts, embeddings, context, mostCells, cells, sequences, memory, perToken, perState, threads, sharesCores, lanes, isExact);
    }

    /// <summary>Tokens one session may hold.</summary>
    public int ContextLength => Context.Length;

    public int CellsPerLane => Cells / Lanes;

    /// <summary>How many sequences a lane's cache is made for.</summary>
    public int Sequences => IsExact ? Math.Clamp(CellsPerLane / ContextLength, 1, MostSequences) : (MostSequences + Lanes - 1) / Lanes;

    /// <summary>Rows of logits one decode may ask for; llama.cpp wants at least one a sequence.</summary>
    public int MostOutputs => Math.Max(Sequences, 128);

    /// <summary>In a big hybrid model each state takes more than its K/V cache.</summary>
    private static int States(long bytes, InferenceOptions options, long others)
    {
        if (bytes == 0)
            return options.MaxSequences;
        var most = Math.Max(options.CacheBytes / bytes, FewStates);
        if (options.MemoryBudget > 0)
            most = Math.Min(most, (options.MemoryBudget - others) / bytes);
        return (int)Math.Clamp(most, 1, options.MaxSequences);
    }
}
