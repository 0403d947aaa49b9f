using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Images;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.PromptCache;
using Mesh.Inference.Tokenizer;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Decoding;

/// <summary>A context with its K/V cache and the loop that uses it. An expert has one, or several that share the model's weights.</summary>
internal sealed class DecodeLane : IDisposable
{
    private static readonly TimeSpan BusyWait = TimeSpan.FromMilliseconds(100);

    private readonly AbortFlag _abort = new();
    private readonly DecodeContext _context;
    private readonly DecodeFaults _faults;
    private readonly IDrafter? _draft;
    private SequenceTable? _sequences;
    private DecodeLoop? _loop;

    /// <param name="name">Its own among the phases.</param>
    public DecodeLane(
        ModelHandle model, ExpertSpec spec, ModelPlan plan, InferenceOptions options, string name, DecodeFaults faults, ILogger logger,
        LlamaModel? draft)
    {
        (Name, _faults, _context) = (name, faults, new(model, spec, plan, options, _abort, logger));
        try
        {
            _draft = plan.Head is { } head ? new DraftHead(head, _context, plan)
                : draft is null ? null
                : new DraftModel(draft, Native.Vocabulary.llama_vocab_n_tokens(model.Vocabulary), _context.Place, faults, logger);
        }
        catch
        {
            _context.Dispose();
            throw;
        }
    }

    public string Name { get; }

    public DecodeContext Context => _context;

    public DecodeLoop Loop => _loop!;

    /// <summary>Null where one session is computed at a time.</summary>
    public BatchPolicy? Policy { get; private set; }

    public void Start(
        ModelHandle model, ExpertSpec spec, ModelPlan plan, InferenceOptions options, BlockStore? store, BatchCost cost, ILogger logger,
        ConstraintReader constraints, ImageCache? images = null, StageRole? stage = null)
    {
        var vocabulary = Native.Vocabulary.llama_vocab_n_tokens(model.Vocabulary);
        var places = stage?.Places ?? CheckpointPlaces.Of(model);
        var sequences = _sequences = new(_context, plan.Sequences, plan.ContextLength, vocabulary, options, store, places);
        var batches = new BatchPlan(
            new(_context.Growth.Batch.MaxTokens), options, plan.IsExact, plan.MostOutputs, _context.Speed, cost, _context.Memory)
        {
            MaxCells = plan.CellsPerLane,
        };
        var answer = new StepAnswer(_context, vocabulary, model, _draft, constraints);
        Policy = plan.IsExact ? null : new(options, plan.Sequences, Name, new(spec.Id.Value));
        _loop = new(_context, _abort, sequences, batches, answer, plan.ContextLength, Policy, spec.Id.Value, logger)
        {
            Faults = _faults,
            Options = options,
            Images = images,
            Stage = stage is null ? null
                : new(stage, stage.Facts.IsFirst ? TokenTable.Open(plan.File) : null, batches.Batch, plan.IsExact, model.HasGridPositions),
        };
        _loop.Start();
    }

    /// <inheritdoc cref="IdleSaving.SaveAsync"/>
    /// <remarks>It does not wait for a long batch: a lane at work has put its long finished conversations into the store already.</remarks>
    public Task SaveAsync(ReadOnlyMemory<int> text, TimeProvider time) =>
        _sequences!.Saving!.SaveAsync(text) is var saved && Loop.IsIdle ? saved : Task.WhenAny(saved, Task.Delay(BusyWait, time));

    /// <summary>The loop first, then the context: it uses it.</summary>
    public void Dispose()
    {
        Policy?.Dispose();
        _loop?.Dispose();
        _draft?.Dispose();
        _context.Dispose();
    }
}
