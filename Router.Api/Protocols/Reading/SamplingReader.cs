using System.Globalization;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Sampling;

namespace Router.Api.Protocols.Reading;

/// <summary>Reads how tokens are drawn, under the names that OpenAI, llama-server, vLLM and Ollama have for it.</summary>
internal static class SamplingReader
{
    /// <summary>Beyond these, a greater value draws the same tokens.</summary>
    public const double MaxTemperature = 1000, MaxPenalty = 100;

    private const int MaxBiases = 16_384, MaxBias = 100, MaxCount = 1 << 20;
    private const double LeastRepetitionPenalty = 0.01;
    private const long AnySeed = -1;   // llama-server's word for "draw one"
    private const double LeastTopP = 1e-6;   // OpenAI allows 0; it means the most probable token alone

    /// <param name="defaultMinP">For a request that does not say which tokens to leave out.</param>
    public static SamplingOptions Read(in JsonFields body, double defaultMinP)
    {
        var (topP, topK, window, seed) = (Field.In(body, "top_p"), Field.In(body, "top_k"), Field.In(body, "repeat_last_n"), Field.In(body, "seed"));
        var (temperature, minP, penalty) = (Field.In(body, "temperature"), Field.In(body, "min_p"), Field.In(body, "repetition_penalty", "repeat_penalty"));
        return new()
        {
            Unset = Unset(temperature, SamplingFields.Temperature) | Unset(topK, SamplingFields.TopK) | Unset(topP, SamplingFields.TopP) | Unset(minP, SamplingFields.MinP)
                | Unset(penalty, SamplingFields.RepetitionPenalty) | Unset(window, SamplingFields.PenaltyWindow) | Unset(seed, SamplingFields.Seed)
                | Unset(Field.In(body, "typical_p", "typ_p", "typical"), SamplingFields.TypicalP)
                | Unset(Field.In(body, "presence_penalty"), SamplingFields.PresencePenalty) | Unset(Field.In(body, "frequency_penalty"), SamplingFields.FrequencyPenalty),
            Temperature = (float)(temperature.Nearest(0, MaxTemperature) ?? 1),
            TopP = (float)(topP.Nearest(LeastTopP, 1) ?? 1),
            TopK = (int)(topK.Nearest(0, MaxCount) ?? 0),
            // Whoever does not say which tokens to leave out does not want those that are one in a thousand: small models say nonsense with them.
            MinP = (float)(minP.Nearest(0, 0.999) ?? (topP.IsGiven || topK.IsGiven ? 0 : defaultMinP)),
            TypicalP = (float)(Field.In(body, "typical_p", "typ_p", "typical").Nearest(0, 1) ?? 1),
            TopA = (float)(Field.In(body, "top_a").Nearest(0, 1) ?? 0),
            Seed = seed.Integer(long.MinValue, long.MaxValue) is { } given && given != AnySeed ? given : null,
            PresencePenalty = (float)(Field.In(body, "presence_penalty").Nearest(-MaxPenalty, MaxPenalty) ?? 0),
            FrequencyPenalty = (float)(Field.In(body, "frequency_penalty").Nearest(-MaxPenalty, MaxPenalty) ?? 0),
            RepetitionPenalty = ReadRepetitionPenalty(penalty),
            PenaltyWindow = window.Nearest(-1, MaxCount) is >= 0 and var length ? (int)length : null,
            LogitBias = ReadBias(body),
        };
    }

    /// <summary>Clients send 0 for one that their user did not set.</summary>
    public static float ReadRepetitionPenalty(Field field) => field.Nearest(0, MaxPenalty) is > 0 and var penalty ? (float)Math.Max(penalty, LeastRepetitionPenalty) : 1;

    private static SamplingFields Unset(Field field, SamplingFields name) => field.IsGiven ? SamplingFields.None : name;

    /// <summary>Token ids are property names, as OpenAI has them; those outside the vocabulary are refused once it is known.</summary>
    private static Dictionary<int, float>? ReadBias(in JsonFields body)
    {
        if (body.TryGet("logit_bias", out var given) && given.ValueKind == JsonValueKind.Array)
            return ReadBiasPairs(body);
        if (body.Object("logit_bias") is not { } bias)
            return null;
        var read = new Dictionary<int, float>();
        foreach (var (name, (_, value)) in bias.PropertyNames(MaxBiases).Zip(bias.Fields()))
        {
            if (!int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var token))
                throw ApiErrors.Invalid("logit_bias", "Invalid key in 'logit_bias': expected token ids as property names.");
            if (value.ValueKind != JsonValueKind.Null)
                read[token] = BiasOf(value) ?? throw ApiErrors.WrongType(bias.Path(name), "a decimal or false", JsonFields.Kind(value));
        }
        return read.Count > 0 ? read : null;
    }

    /// <summary>As llama-server has them: <c>[[15043, 1.5], [2, false]]</c>, where false bans the token.</summary>
    private static Dictionary<int, float>? ReadBiasPairs(in JsonFields body)
    {
        var read = new Dictionary<int, float>();
        foreach (var (i, pair) in body.Array("logit_bias", MaxBiases)!.Value.EnumerateArray().Index())
        {
            if (pair.ValueKind != JsonValueKind.Array || pair.GetArrayLength() != 2 || pair[0].ValueKind != JsonValueKind.Number
                || !pair[0].TryGetInt32(out var token) || token < 0 || BiasOf(pair[1]) is not { } bias)
                throw ApiErrors.Invalid($"logit_bias[{i}]", $"Invalid 'logit_bias[{i}]': expected a token id and a bias, or false.");
            read[token] = bias;
        }
        return read.Count > 0 ? read : null;
    }

    private static float? BiasOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.False => -MaxBias,
        JsonValueKind.Number => (float)Math.Clamp(value.GetDouble(), -MaxBias, MaxBias),
        _ => null,
    };
}
