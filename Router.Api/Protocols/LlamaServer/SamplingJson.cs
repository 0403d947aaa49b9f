using System.Text.Json;
using Mesh.Sampling;

namespace Router.Api.Protocols.LlamaServer;

/// <summary>How tokens are drawn, in llama-server's names.</summary>
internal static class SamplingJson
{
    public static void Write(Utf8JsonWriter json, SamplingOptions sampling)
    {
        json.WriteNumber("seed"u8, sampling.Seed ?? -1);
        json.WriteNumber("temperature"u8, sampling.Temperature);
        json.WriteNumber("top_k"u8, sampling.TopK);
        json.WriteNumber("top_p"u8, sampling.TopP);
        json.WriteNumber("min_p"u8, sampling.MinP);
        json.WriteNumber("repeat_penalty"u8, sampling.RepetitionPenalty);
        json.WriteNumber("presence_penalty"u8, sampling.PresencePenalty);
        json.WriteNumber("frequency_penalty"u8, sampling.FrequencyPenalty);
    }
}
