using Mesh.Contracts.Experts;

namespace Mesh.Platform.Catalog;

/// <summary>A current model with a short name, which means one file of the hub wherever a model is named. Its family is one that the tests compare with llama-server.</summary>
/// <param name="Source">An <c>hf:</c> name of a file, since votes are on files.</param>
/// <param name="Bytes">Of that file.</param>
public sealed record SuggestedModel(string Name, string Source, long Bytes, string About)
{
    /// <summary>For the cache of a usual conversation and the buffers of a decode.</summary>
    private const long WorkingBytes = 1_000_000_000;

    /// <summary>Ends the name of a file that also has the model's draft head. It is suggested in place of the file without one.</summary>
    private const string WithHead = "-mtp";

    /// <summary>Those that chat, the smallest first, and then the one that embeds.</summary>
    public static IReadOnlyList<SuggestedModel> All { get; } =
    [
        new("qwen3.5:0.8b", "hf:unsloth/Qwen3.5-0.8B-GGUF/Qwen3.5-0.8B-Q4_K_M.gguf", 532_517_120, "For a first try"),
        new("qwen3.5:2b", "hf:unsloth/Qwen3.5-2B-GGUF/Qwen3.5-2B-Q4_K_M.gguf", 1_280_835_840, "For small machines"),
        new("qwen3.5:4b", "hf:unsloth/Qwen3.5-4B-GGUF/Qwen3.5-4B-Q4_K_M.gguf", 2_740_937_888, "For a laptop without a GPU"),
        new("qwen3.5:4b-mtp", "hf:unsloth/Qwen3.5-4B-MTP-GGUF/Qwen3.5-4B-Q4_K_M.gguf", 2_834_975_040, "For a laptop without a GPU"),
        new("qwen3.5:9b", "hf:unsloth/Qwen3.5-9B-GGUF/Qwen3.5-9B-Q4_K_M.gguf", 5_680_522_464, "Chat, code and tools"),
        new("qwen3.5:9b-mtp", "hf:unsloth/Qwen3.5-9B-MTP-GGUF/Qwen3.5-9B-Q4_K_M.gguf", 5_868_826_976, "Chat, code and tools"),
        new("gemma4:12b", "hf:unsloth/gemma-4-12b-it-GGUF/gemma-4-12b-it-Q4_K_M.gguf", 7_121_861_440, "Chat in many languages"),
        new("gpt-oss:20b", "hf:ggml-org/gpt-oss-20b-GGUF/gpt-oss-20b-MXFP4.gguf", 12_109_566_624, "Reasoning and tools; fast for its size"),
        new("qwen3.6:35b", "hf:unsloth/Qwen3.6-35B-A3B-GGUF/Qwen3.6-35B-A3B-UD-Q4_K_M.gguf", 22_134_528_992, "Code and agents; fast for its size"),
        new("qwen3.6:35b-mtp", "hf:unsloth/Qwen3.6-35B-A3B-MTP-GGUF/Qwen3.6-35B-A3B-UD-Q4_K_M.gguf", 22_663_387_424, "Code and agents; fast for its size"),
        new("embeddinggemma:300m", "hf:ggml-org/embeddinggemma-300M-GGUF/embeddinggemma-300M-Q8_0.gguf", 333_590_944,
            "Embeddings for documents and memories; it does not chat"),
    ];

    /// <summary>The id that a catalogue gives its file. So a model that is both pulled and named at the start is one expert.</summary>
    /// <remarks>A file with a head has the same name as that without, so its id gets an ending.</remarks>
    public ExpertId Id => ExpertId.Parse($"{ModelCatalog.FromFile(Source).Id}{(Name.EndsWith(WithHead, StringComparison.Ordinal) ? WithHead : "")}");

    /// <returns>Null: it is no short name.</returns>
    public static SuggestedModel? Named(string name) => All.FirstOrDefault(model => model.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Those that fit one of these machines, each with where it would run on the best of them.</summary>
    public static IEnumerable<Suggestion> Fitting(IReadOnlyList<MachineMemory> machines) =>
        from model in All
        where Named(model.Name + WithHead) is null
        let processor = Place(model.Bytes, machines)?.Processor
        where processor is not null
        select new Suggestion(model.Name, model.Source, model.Bytes, processor, model.About);

    /// <summary>Where a model would run best, estimated from the size of its files. Null: it fits none of these machines.</summary>
    public static (string Machine, string Processor)? Place(long bytes, IReadOnlyList<MachineMemory> machines) =>
        bytes + bytes / 10 + WorkingBytes is var needed && machines.Where(m => m.BudgetBytes >= needed).MaxBy(m => m.GpuBytes) is { } best
            ? (best.Machine, best.GpuBytes >= needed ? "GPU" : best.GpuBytes > 0 ? "GPU and CPU" : "CPU") : null;
}

/// <summary>A model that fits.</summary>
/// <param name="Name">Its short name.</param>
/// <param name="Source">Its file on the hub.</param>
/// <param name="Bytes">Of the download.</param>
/// <param name="Processor">Where it would run: GPU, GPU and CPU, or CPU.</param>
public sealed record Suggestion(string Name, string Source, long Bytes, string Processor, string About);
