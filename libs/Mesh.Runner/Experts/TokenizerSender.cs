using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Inference.Tokenizer;

namespace Mesh.Runner.Experts;

/// <summary>Sends the tokenizer files of this process's experts, loaded or not.</summary>
internal sealed class TokenizerSender
{
    private const int MaxKept = 64;

    private readonly ConcurrentDictionary<(string Path, WeightsFile? Weights, string? Hash), VocabularyFile> _files = [];

    /// <returns>A <see cref="FilePiece"/>.</returns>
    /// <exception cref="InvalidOperationException">The expert has no card yet.</exception>
    public Task<byte[]> ReadAsync(HostedExpert expert, int offset) => expert switch
    {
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
