using System.Collections.Frozen;
using System.Globalization;
using System.Text.Json;
using Mesh.Chat.Text;
using Mesh.Chat.Thoughts;
using Mesh.Contracts.Requests;

namespace Router.Api.Protocols.Reading;

/// <summary>
/// What becomes of every field that clients of OpenAI, llama-server, vLLM, Ollama and others send for a completion. One that would change the answer and
/// is not done here is refused, so that nobody believes in it, and so is what seems to be a typo of one.
/// Other fields that nobody reads are <see cref="IgnoredFields"/>.
/// </summary>
internal static class RequestFields
{
    /// <summary>Unknown names that are compared with known ones. No client sends as many.</summary>
    private const int MaxCompared = 32;

    /// <summary>Shorter names resemble too many others.</summary>
    private const int ShortestTypo = 5, LongestTypo = 40;

    /// <summary>Read elsewhere.</summary>
    private static readonly string[] Read =
    [
        "model", "messages", "prompt", "stream", "stream_options", "n", "stop", "seed", "user", "mesh", "max_tokens", "max_completion_tokens",
        "n_predict", "min_tokens", "ignore_eos", "temperature", "top_p", "top_k", "min_p", "presence_penalty", "frequency_penalty",
        "repetition_penalty", "repeat_penalty", "repeat_last_n", "logit_bias", "logprobs", "top_logprobs", "n_probs", "response_format",
        "json_schema", "grammar", "echo", "best_of", "suffix", "tools", "tool_choice", "parallel_tool_calls", "functions", "function_call",
        "modalities", "audio", "add_generation_prompt", "continue_final_message", "enable_thinking", "reasoning_effort", "chat_template_kwargs",
        "typical_p", "typ_p", "typical", "top_a", "n_cmpl", "max_new_tokens", "min_new_tokens", "num_predict", "options", "stop_token_ids",
        "include_stop_str_in_output", "skip_special_tokens", "format", "guided_json", "guided_choice", "guided_grammar", "ebnf", "structured_outputs",
        "mirostat", "mirostat_tau", "mirostat_eta", "xtc_probability", "xtc_threshold", "dynatemp_range", "dynatemp_exponent", "dry_multiplier", "dry_base",
        "dry_allowed_length", "dry_penalty_last_n", "dry_sequence_breakers", "reasoning_format", "response_fields", .. ThoughtLimit.Fields,
        "n_indent", "t_max_predict_ms", "prediction",
    ];

    /// <summary>They describe the request, say how it is worked on, or ask for more beside the answer. They are no typos.</summary>
    private static readonly string[] Harmless =
    [
        "metadata", "store", "service_tier", "safety_identifier", "prompt_cache_key", "prompt_cache_retention", "verbosity",
        "cache_prompt", "id_slot", "slot_id", "n_cache_reuse", "timings_per_token", "return_progress", "return_tokens",
        "sse_ping_interval", "parse_tool_calls", "adaptive_decay", "penalize_nl", "speculative",
        "backend_sampling", "priority", "request_id", "cache_salt", "kv_transfer_params", "guided_decoding_backend", "return_token_ids", "detokenize", "mode",
        "models", "provider", "keep_alive", "num_ctx", "num_thread", "num_gpu", "ttl", "usage", "think", "thinking", "reasoning", "include_reasoning",
        "session_id", "chat_id", "web_search_options",
        // They tune what is never done here: shifting the context, beam search, and a sampler that llama-server reads past as well.
        "n_keep", "num_keep", "n_discard", "length_penalty", "early_stopping", "tfs_z", "t_max_prompt_ms",
    ];

    /// <summary>They change the answer and are not done here, each with the values that switch it off. An empty text, list or object does too.</summary>
    private static readonly (string Name, string[] Off)[] Missing =
    [
        // llama-server
        ("top_n_sigma", ["-1", "0"]),   // it needs the logits of the whole vocabulary, and experts send only the greatest
        ("adaptive_target", ["-1"]), ("samplers", []), ("min_keep", ["0", "1"]), ("lora", []),
        ("post_sampling_probs", ["false"]), ("chat_template", []), ("grammar_lazy", ["false"]), ("input_prefix", []), ("input_suffix", []),
        ("input_extra", []), ("image_data", []),
        // vLLM
        ("use_beam_search", ["false"]), ("allowed_token_ids", []), ("bad_words", []), ("guided_regex", []), ("structural_tag", []), ("prompt_logprobs", []),
        ("truncate_prompt_tokens", []), ("return_tokens_as_token_ids", ["false"]), ("logits_processors", []), ("documents", []),
        // Ollama and others
        ("template", []), ("regex", []), ("plugins", []),
    ];

    private static readonly (string Name, string[] Off)[] MissingInChat =
        [("best_of", ["1"]), ("echo", ["false"]), ("suffix", []), ("add_special_tokens", ["false"]), ("raw", ["false"])];
    private static readonly (string Name, string[] Off)[] MissingInText =
        [("tools", []), ("add_special_tokens", ["true"]), ("system", []), ("system_prompt", []), .. ThoughtLimit.Fields.Select(name => (name, new[] { "-1" }))];

    private static readonly FrozenSet<string> Known = Read.Concat(Harmless).ToFrozenSet();
    private static readonly FrozenDictionary<string, string[]> OfChat = Table(MissingInChat), OfText = Table(MissingInText);
    private static readonly string[] Telling = [.. Read, .. Missing.Select(m => m.Name)];

    /// <param name="also">Fields that this endpoint reads, and others do not.</param>
    /// <exception cref="ApiException">A field would have to change the answer and does not, or seems to be a typo of one that does.</exception>
    public static void Check(in JsonFields body, ReadOnlySpan<string> also = default)
    {
        var missing = body.Has("messages") ? OfChat : OfText;
        foreach (var (name, value) in Field.Options(body)?.Fields() ?? [])
            if (missing.TryGetValue(name, out var off) && !IsOff(value, off))
                throw Refusal($"options.{name}", off);
        var compared = 0;
        foreach (var (name, value) in body.Fields())
            if (missing.TryGetValue(name, out var off))
            {
                if (!IsOff(value, off) && !IsIdle(body, name, value) && !also.Contains(name))
                    throw Refusal(name, off);
            }
            else if (value.ValueKind != JsonValueKind.Null && !Known.Contains(name) && compared++ < MaxCompared && Meant(name) is { } meant)
                throw ApiErrors.Invalid(name, $"Unknown parameter: '{name}'. Did you mean '{meant}'?", "unknown_parameter");
    }

    /// <summary>For an API with fields of its own, where llama-server reads its samplers too.</summary>
    /// <exception cref="ApiException">A field would have to change the answer and does not.</exception>
    public static void CheckSamplers(in JsonFields body)
    {
        foreach (var (name, off) in Missing)
            if (body.Peek(name, out var value) && !IsOff(value, off) && !IsIdle(body, name, value))
                throw Refusal(name, off);
    }

    private static FrozenDictionary<string, string[]> Table((string Name, string[] Off)[] more) =>
        Missing.Concat(more).ToFrozenDictionary(m => m.Name, m => m.Off);

    private static ApiException Refusal(string name, string[] off) => ApiErrors.Unsupported(name,
        $"Unsupported parameter: '{name}' would change the answer, and is not supported here. Leave it out{(off.Length == 0 ? "" : $", or send {off[0]}")}.");

    /// <summary>It is on, and changes nothing in this request.</summary>
    private static bool IsIdle(in JsonFields body, string name, JsonElement value) => name switch
    {
        "samplers" => SamplerList.IsDefaultOrder(body, value),
        "top_n_sigma" or "adaptive_target" => value.ValueKind == JsonValueKind.Number && value.GetDouble() < 0,
        "grammar_lazy" => !body.HasSome("grammar"),
        "post_sampling_probs" or "return_tokens_as_token_ids" => !body.Has("logprobs") && (!body.Has("n_probs") || new Field(body, "n_probs").Is(0)),
        "lora" => HasNoScale(value),
        _ => false,
    };

    /// <summary>Whether a <c>lora</c> only turns adapters off.</summary>
    public static bool HasNoScale(JsonElement value) => value.ValueKind == JsonValueKind.Array
        && value.EnumerateArray().All(one => one.ValueKind == JsonValueKind.Object && new Field(new(one), "scale").Is(0));

    /// <summary>Whether it is empty, or one of these values, also as a string.</summary>
    public static bool IsOff(JsonElement value, string[] off) => value.ValueKind switch
    {
        JsonValueKind.Null => true,
        JsonValueKind.String => value.ValueEquals("") || off.Contains(Switches.WordOf(value)),
        JsonValueKind.Array => value.GetArrayLength() == 0,
        JsonValueKind.Object => !value.EnumerateObject().Any(),
        JsonValueKind.Number => off.Any(o => double.TryParse(o, CultureInfo.InvariantCulture, out var number) && number == value.GetDouble()),
        _ => off.Contains(value.GetRawText()),
    };

    /// <summary>The field that differs from this name by a letter, or a long one by two.</summary>
    private static string? Meant(string name) =>
        name.Length is < ShortestTypo or > LongestTypo ? null : Telling.FirstOrDefault(known => Distance(name, known) <= (known.Length >= 8 ? 2 : 1));

    /// <summary>Letters to change, add or leave out.</summary>
    private static int Distance(string one, string other)
    {
        if (Math.Abs(one.Length - other.Length) > 2)
            return int.MaxValue;
        Span<int> row = stackalloc int[other.Length + 1];
        for (var i = 0; i < row.Length; i++)
            row[i] = i;
        foreach (var letter in one)
        {
            var before = row[0]++;
            for (var i = 1; i < row.Length; i++)
                (before, row[i]) = (row[i], Math.Min(Math.Min(row[i], row[i - 1]) + 1, before + (char.ToLowerInvariant(letter) == other[i - 1] ? 0 : 1)));
        }
        return row[^1];
    }
}
