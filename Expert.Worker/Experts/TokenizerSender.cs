using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Inference.Tokenizer;
using Microsoft.Extensions.Options;

namespace Expert.Worker.Experts;

/// <summary>Sends the tokenizer files of this process's experts, loaded or not: from the model's file, or from the machine that has it.</summary>
internal sealed class TokenizerSender(IOptions<WorkerOptions> options, TimeProvider time)
{
    private const int MaxKept = 64;

    private readonly ConcurrentDictionary<(string Path, WeightsFile? Weights, string? Hash), VocabularyFile> _files = [];
    private readonly ConcurrentDictionary<(ExpertId Expert, string? Hash, int Offset), Task<byte[]>> _pending = [];

    /// <summary>For an actor's turn: what takes longer goes on, and the same call fetches it.</summary>
    /// <inheritdoc cref="ReadAsync"/>
    public async Task<byte[]> TurnAsync(HostedExpert expert, int offset)
    {
        // Left by routers that went away.
        if (_pending.Count > MaxKept)
            _pending.Clear();
        var key = (expert.Spec.Id, expert.Card?.TokenizerFile, offset);
        var piece = _pending.GetOrAdd(key, _ => ReadAsync(expert, offset));
        await ((Task)piece).WaitAsync(options.Value.StepTurn, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!piece.IsCompleted)
            return [];
        _pending.TryRemove(key, out _);
        return await piece;
    }

    /// <returns>A <see cref="FilePiece"/>.</returns>
    /// <exception cref="InvalidOperationException">The expert has no card yet.</exception>
    public Task<byte[]> ReadAsync(HostedExpert expert, int offset) => expert switch
    {
        { Machine: { } machine } => machine.TokenizerAsync(offset),
        { Card: { } card } => Task.Run(() => FileOf(card).PieceAt(offset)),
        _ => throw new InvalidOperationException($"The model of expert '{expert.Spec.Id}' has not been read yet."),
    };

    private VocabularyFile FileOf(ModelCard card)
    {
        if (_files.Count > MaxKept)
            _files.Clear();
        return _files.GetOrAdd((card.ModelPath, card.Weights, card.TokenizerFile), key => VocabularyFile.Of(key.Path));
    }
}
