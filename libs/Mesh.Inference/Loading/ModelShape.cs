using Mesh.Inference.Gguf;
using Mesh.Inference.Tokenizer;

namespace Mesh.Inference.Loading;

/// <summary>What all models that stem from one base have in common, however they were tuned or quantised. Read from a file's header.</summary>
/// <param name="OrdinaryTokens">See <see cref="ModelTokenizer.OrdinaryTokens"/>.</param>
public sealed record ModelShape(string Architecture, int Layers, int Width, string OrdinaryTokens)
{
    /// <exception cref="ModelLoadException">The file is missing, or no model.</exception>
    public static ModelShape Of(string path)
    {
        var file = GgufFile.Read(path);
        var facts = ModelFacts.Read(file);
        return new(facts.Architecture, facts.Layers, facts.Embedding, TokenizerFingerprint.Of(file).OrdinaryTokens);
    }

    public override string ToString() => $"{Architecture} with {Layers} layers of {Width} and the tokenizer {OrdinaryTokens[..8]}";
}
