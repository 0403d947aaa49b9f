using System.Globalization;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Sampling;

namespace Router.Api.Protocols.Reading;

/// <summary>Reads how tokens are drawn, under the names that OpenAI, llama-server, vLLM and Ollama have for it.</summary>
internal static class SamplingReader
{
    /// <summary>Beyond these, a greater value draws the same tokens.</summary>
    public const double MaxTemperature = 1000, MaxPenalty = 100;

    private const int MaxBiases = 16_384, MaxBias = 100, MaxBiasText = 1 << 16, MaxCount = 1 << 20, MaxBreakers = 128, MaxBreakerBytes = 40;
    private const double LeastRepetitionPenalty = 0.01;
    private const long AnySeed = -1;   // llama-server's word for "draw one"
    private const double LeastTopP = 1e-6;   // OpenAI allows 0; it means the most probable token alone

    /// <param name="defaultMinP">For a request that does not say which tokens to leave out.</param>
    public static SamplingOptions Read(in JsonFields body, double defaultMinP)
    {
        var (topP, topK, window, seed) = (Field.In(body, "top_p"), Field.In(body, "top_k"), Field.In(body, "repeat_last_n"), Field.In(body, "seed"));
        var (temperature, minP, penalty) = (Field.In(body, "temperature"), Field.In(body, "min_p"), Field.In(body, "repetition_penalty", "repeat_penalty"));
        var (byToken, byText) = ReadBias(body);
        return SamplerList.Apply(body, new()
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
            LogitBias = byToken,
            TextBias = byText,
            Dry = ReadDry(body),
            Xtc = ReadXtc(body),
            DynamicTemperature = ReadDynamicTemperature(body),
            Mirostat = ReadMirostat(body),
        });
    }

    /// <summary>Adds the samplers that are not in Ollama's own list of options, as <see cref="IgnoredFields.Tolerate"/> reads them.</summary>
    /// <returns>Also the paths of those that are on.</returns>
    public static (SamplingOptions Sampling, string[] On) AddRare(JsonFields options, SamplingOptions sampling)
    {
        var on = new List<string>();
        sampling = sampling with
        {
            TopA = (float)(Read("top_a", owner => Strength(owner, "top_a", 1)) ?? 0),
            Dry = Read("dry_multiplier", owner => ReadDry(owner)),
            Xtc = Read("xtc_probability", owner => ReadXtc(owner)),
            DynamicTemperature = Read("dynatemp_range", owner => ReadDynamicTemperature(owner)),
            Mirostat = Read("mirostat", owner => ReadMirostat(owner)),
        };
        return (sampling, [.. on]);

        T? Read<T>(string name, Func<JsonFields, T> read)
        {
            var sampler = IgnoredFields.Tolerate(new(options, name), field => read(field.Owner));
            if (sampler is not null)
                on.Add(options.Path(name));
            return sampler;
        }
    }

    /// <summary>Clients send 0 for one that their user did not set.</summary>
    public static float ReadRepetitionPenalty(Field field) => field.Nearest(0, MaxPenalty) is > 0 and var penalty ? (float)Math.Max(penalty, LeastRepetitionPenalty) : 1;

    private static SamplingFields Unset(Field field, SamplingFields name) => field.IsGiven ? SamplingFields.None : name;

    /// <summary>Of the field that turns a sampler on; null where it is off. Clients send an empty value for a field that their user left blank.</summary>
    private static double? Strength(in JsonFields body, string name, double maximum) =>
        Field.In(body, name) is var field && field.Owner.HasSome(name) && field.Nearest(0, maximum) is > 0 and var strength ? strength : null;

    private static DryOptions? ReadDry(in JsonFields body)
    {
        if (Strength(body, "dry_multiplier", MaxPenalty) is not { } multiplier || (Field.In(body, "dry_penalty_last_n").Nearest(-1, MaxCount) ?? 64) is var last && (int)last == 0)
            return null;
        var growth = Field.In(body, "dry_base").Nearest(0, MaxPenalty) is >= 1 and var given ? given : 1.75;
        return new((float)multiplier, (float)growth, (int)(Field.In(body, "dry_allowed_length").Nearest(0, MaxCount) ?? 2), last < 0 ? MaxCount : (int)last, ReadBreakers(body));
    }

    private static byte[][] ReadBreakers(in JsonFields body)
    {
        var (owner, name) = Field.In(body, "dry_sequence_breakers");
        var texts = owner.Array(name, MaxBreakers)?.EnumerateArray().Select(text => JsonFields.TextOf(text, name)) ?? ["\n", ":", "\"", "*"];
        // llama-server cuts them too.
        return [.. texts.Where(text => text.Length > 0).Select(text => Encoding.UTF8.GetBytes(text).Take(MaxBreakerBytes).ToArray())];
    }

    private static XtcOptions? ReadXtc(in JsonFields body) =>
        Strength(body, "xtc_probability", 1) is { } probability && (Field.In(body, "xtc_threshold").Nearest(0, 1) ?? 0.1) is <= 0.5 and var threshold
            ? new((float)probability, (float)threshold)
            : null;

    private static DynamicTemperature? ReadDynamicTemperature(in JsonFields body) => Strength(body, "dynatemp_range", MaxTemperature) is { } range
        ? new((float)range, (float)(Field.In(body, "dynatemp_exponent").Nearest(0, MaxPenalty) ?? 1))
        : null;

    private static MirostatOptions? ReadMirostat(in JsonFields body) => Strength(body, "mirostat", 2) is >= 1 and var version
        ? new((int)version, (float)(Field.In(body, "mirostat_tau").Nearest(0, MaxPenalty) ?? 5), (float)(Field.In(body, "mirostat_eta").Nearest(0, MaxPenalty) ?? 0.1))
        : null;

    /// <summary>
    /// An object as OpenAI has it, or pairs as llama-server has them: <c>[[15043, 1.5], ["Hello", false]]</c>, where false bans the token.
    /// Ids outside the vocabulary are refused once it is known.
    /// </summary>
    private static (Dictionary<int, float>? ByToken, Dictionary<string, float>? ByText) ReadBias(in JsonFields body)
    {
        var (tokens, texts) = (new Dictionary<int, float>(), new Dictionary<string, float>());
        if (body.TryGet("logit_bias", out var given) && given.ValueKind == JsonValueKind.Array)
            foreach (var (i, pair) in body.Array("logit_bias", MaxBiases)!.Value.EnumerateArray().Index())
            {
                var (path, bias) = ($"logit_bias[{i}]", pair.ValueKind == JsonValueKind.Array && pair.GetArrayLength() == 2 ? BiasOf(pair[1]) : null);
                if (bias is not null && pair[0].ValueKind == JsonValueKind.String)
                    texts[JsonFields.TextOf(pair[0], path)] = bias.Value;
                else if (bias is not null && pair[0].ValueKind == JsonValueKind.Number && pair[0].TryGetInt32(out var token) && token >= 0)
                    tokens[token] = bias.Value;
                else
                    throw ApiErrors.Invalid(path, $"Invalid '{path}': expected a token id or a text, and a bias or false.");
            }
        else if (body.Object("logit_bias") is { } biases)
            foreach (var (name, (_, value)) in biases.PropertyNames(MaxBiases).Zip(biases.Fields()).Where(bias => bias.Second.Value.ValueKind != JsonValueKind.Null))
            {
                var bias = BiasOf(value) ?? throw ApiErrors.WrongType(biases.Path(name), "a decimal or false", JsonFields.Kind(value));
                if (int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var token))
                    tokens[token] = bias;
                else if (name.TrimStart('-') is { Length: > 0 } digits && digits.All(char.IsAsciiDigit))
                    throw ApiErrors.Invalid("logit_bias", "Invalid key in 'logit_bias': a number must be a token id.");
                else
                    texts[name] = bias;
            }
        if (texts.Keys.Sum(text => (long)text.Length) > MaxBiasText)
            throw ApiErrors.Invalid("logit_bias", $"Invalid 'logit_bias': its texts may have {MaxBiasText} characters in all.");
        return (tokens.Count > 0 ? tokens : null, texts.Count > 0 ? texts : null);
    }

    private static float? BiasOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.False => -MaxBias,
        JsonValueKind.Number => (float)Math.Clamp(value.GetDouble(), -MaxBias, MaxBias),
        _ => null,
    };
}
