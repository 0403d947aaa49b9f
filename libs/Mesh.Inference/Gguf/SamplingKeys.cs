using System.Runtime.InteropServices;
using Mesh.Contracts.Experts;

namespace Mesh.Inference.Gguf;

/// <summary>Reads <c>general.sampling.*</c> and the suppressed tokens. Only a request can turn on XTC or Mirostat, and the order of samplers is fixed.</summary>
internal static class SamplingKeys
{
    private const uint Int32Type = 5;

    /// <summary>Null where the header has no valid value.</summary>
    public static ModelSampling? Read(GgufFile file, int vocabularySize)
    {
        return new ModelSampling
        {
            Temperature = Real("temp"),
            TopK = Whole("top_k"),
            TopP = Real("top_p"),
            MinP = Real("min_p"),
            RepetitionPenalty = Real("penalty_repeat"),
            PenaltyWindow = Whole("penalty_last_n"),
            Suppressed = file.Array("tokenizer.ggml.suppress_tokens") is { Type: Int32Type } tokens ? MemoryMarshal.Cast<byte, int>(tokens.Bytes).ToArray() : [],
        }.Checked(vocabularySize);

        int? Whole(string name) => Real(name) is { } number && float.IsInteger(number) ? int.CreateSaturating(number) : null;

        float? Real(string name) => file.Values.GetValueOrDefault($"general.sampling.{name}") switch
        {
            float number => number,
            double number => (float)number,
            GgufArray => null,
            _ => file.Number($"general.sampling.{name}"),
        };
    }
}
