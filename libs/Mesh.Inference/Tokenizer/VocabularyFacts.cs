using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;

namespace Mesh.Inference.Tokenizer;

/// <summary>What a card must say of a <see cref="VocabularyFile"/>. It is read without llama.cpp, so any file is safe to read.</summary>
public sealed class VocabularyFacts
{
    private readonly string _fingerprint, _family;
    private readonly string? _promptFormat;
    private readonly int _size;

    private VocabularyFacts(GgufFile file)
    {
        _size = VocabularyFile.TokensOf(file).Count;
        (_fingerprint, _, _family) = TokenizerFingerprint.Of(file);
        _promptFormat = TokenizerFingerprint.OfPrompts(file, _fingerprint, null);
    }

    /// <exception cref="ModelLoadException">It is missing, corrupt or no vocabulary file.</exception>
    public static VocabularyFacts Read(string path) =>
        GgufFile.Read(path) is var file && VocabularyFile.Is(file) ? new(file) : throw new ModelLoadException("It is not a tokenizer file.");

    /// <returns>The first thing in which the card differs from the file; null where they agree.</returns>
    public string? Contradicts(ModelCard card) => card switch
    {
        _ when card.VocabularySize != _size => "vocabulary size",
        _ when card.TokenizerFingerprint != _fingerprint => "tokenizer",
        _ when card.Family != _family => "family",
        _ when card.PromptFormat != (card.ChatTemplate is { } template ? TokenizerFingerprint.OfPrompts(_fingerprint, template) : _promptFormat) => "chat template",
        _ => null,
    };
}
