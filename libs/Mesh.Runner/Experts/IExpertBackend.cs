using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference;
using Mesh.Inference.Experts;

namespace Mesh.Runner.Experts;

/// <summary>A loaded model that performs steps. Disposing it ends the steps that run.</summary>
public interface IExpertBackend : IAsyncDisposable
{
    ModelCard Card { get; }

    /// <summary>How fast it has been lately; null where nobody measures.</summary>
    ExpertSpeed? Speed => null;

    int ActiveSessions { get; }

    /// <summary>Whether a step is under way.</summary>
    bool IsStepping => false;

    /// <inheritdoc cref="ExpertStatus.UsedBytes"/>
    long UsedBytes => Card.MemoryBytes;

    /// <inheritdoc cref="ExpertStatus.CacheInRam"/>
    bool CacheInRam => false;

    /// <inheritdoc cref="LlamaExpert.WatchCache"/>
    void WatchCache(Action onMoved) { }

    /// <summary>How long a step has been under way without any progress, as seen by those who ask every second or so.</summary>
    TimeSpan Stalled => TimeSpan.Zero;

    /// <summary>How its batches fall together with others'; null where they are not aligned.</summary>
    Alignment? Alignment => null;

    /// <summary>See <see cref="LlamaExpert.Broken"/>. Null: it never breaks.</summary>
    Task? Broken => null;

    /// <inheritdoc cref="IExpertChannel.StepAsync"/>
    ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken);

    /// <inheritdoc cref="IExpertChannel.Release"/>
    void Release(SessionId session);

    /// <inheritdoc cref="LlamaExpert.Release(SessionId, int)"/>
    void Release(SessionId session, int length) => Release(session);

    /// <summary>The normalised mean of the final hidden states over <paramref name="tokens"/>.</summary>
    /// <exception cref="ArgumentException">No tokens, more than the context holds, or an id outside the vocabulary.</exception>
    Task<float[]> EmbedAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken);

    /// <summary>The embedding before it is normalised.</summary>
    Task<float[]> EmbedRawAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) => throw new ArgumentException("This expert has only normalised embeddings.");

    /// <summary>The normalised final hidden state at the last of <paramref name="tokens"/>.</summary>
    /// <exception cref="ArgumentException">As for an embedding, or it has no such state.</exception>
    Task<float[]> LastStateAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) => throw new ArgumentException("This expert does not expose its hidden state.");

    /// <summary>For each text, the normalised final hidden state at each token.</summary>
    /// <exception cref="ArgumentException">As <see cref="LastStateAsync"/>.</exception>
    Task<float[][][]> StatesAsync(IReadOnlyList<int[]> texts, CancellationToken cancellationToken) => throw new ArgumentException("This expert does not expose its hidden states.");

    /// <summary>Completes when no step runs.</summary>
    Task DrainAsync(CancellationToken cancellationToken);
}

/// <summary>Makes backends of specifications whose paths have been checked. Whatever it throws is why the expert is refused.</summary>
public interface IExpertLoader
{
    /// <summary>Bytes that one expert may take, whatever the machine's budget is; 0: no such limit.</summary>
    long ExpertBudget => 0;

    /// <summary>The settings that it loads models with; null: it does not use llama.cpp.</summary>
    InferenceOptions? Options => null;

    /// <summary>The card that it will have once it is loaded, without speeds. Only headers are read.</summary>
    /// <param name="mostBytes">What it may take of the machine's budget if it is alone, here and below.</param>
    ModelCard Inspect(ExpertSpec spec, long mostBytes);

    Task<IExpertBackend> LoadAsync(ExpertSpec spec, long mostBytes, IProgress<float> progress, CancellationToken cancellationToken);

    /// <param name="options">In place of <see cref="Options"/>.</param>
    Task<LlamaExpert> LoadStageAsync(ExpertSpec spec, InferenceOptions options, CancellationToken cancellationToken) =>
        throw new ExpertRefusedException("This worker runs no stages.");

    /// <summary>Keeps in memory what makes loading it later a matter of milliseconds, until <see cref="Forget"/>. Throws what loading would.</summary>
    /// <returns>Bytes kept; 0: this loader, or this expert, cannot be prepared.</returns>
    Task<long> PrepareAsync(ExpertSpec spec, long mostBytes, CancellationToken cancellationToken) => Task.FromResult(0L);

    /// <summary>Whether <see cref="PrepareAsync"/> has done its work and the file is still the same.</summary>
    bool IsPrepared(ExpertSpec spec) => false;

    /// <summary>Deletes these owners' prompts from RAM and from the disk, unless it has done so before.</summary>
    /// <returns>The number of files that it has deleted.</returns>
    Task<int> DeletePromptsAsync(PromptDeletions deletions, CancellationToken cancellationToken) => Task.FromResult(0);

    /// <summary>Frees what was prepared; an expert loaded from it runs on.</summary>
    void Forget(ExpertSpec spec)
    {
    }
}
