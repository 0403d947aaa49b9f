using System.Text;
using System.Text.Json.Nodes;
using Mesh.Contracts.Servers;
using Mesh.Sampling;

namespace Mesh.Serving.Requests;

/// <summary>Makes <see cref="ServerRequest.Options"/>. What the client left out stays out, so the server's own defaults apply.</summary>
internal static class ServerOptions
{
    public const string Seed = "seed";

    public static JsonObject Of(CompletionSettings settings)
    {
        var (options, sampling) = (new JsonObject(), settings.Sampling);
        AddGiven(SamplingFields.Temperature, "temperature", sampling.Temperature);
        AddGiven(SamplingFields.TopP, "top_p", sampling.TopP);
        AddGiven(SamplingFields.TopK, "top_k", sampling.TopK);
        AddGiven(SamplingFields.MinP, "min_p", sampling.MinP);
        AddGiven(SamplingFields.TypicalP, "typical_p", sampling.TypicalP);
        AddGiven(SamplingFields.PresencePenalty, "presence_penalty", sampling.PresencePenalty);
        AddGiven(SamplingFields.FrequencyPenalty, "frequency_penalty", sampling.FrequencyPenalty);
        AddGiven(SamplingFields.RepetitionPenalty, "repeat_penalty", sampling.RepetitionPenalty);
        AddGiven(SamplingFields.PenaltyWindow, "repeat_last_n", sampling.PenaltyWindow ?? -1);
        Add(Seed, sampling.Seed);
        Add("top_a", sampling.TopA > 0 ? sampling.TopA : null);
        Add("logit_bias", ListOf([
            .. sampling.LogitBias?.Select(bias => new JsonArray(bias.Key, bias.Value)) ?? [], .. sampling.TextBias?.Select(bias => new JsonArray(bias.Key, bias.Value)) ?? []]));
        Add("ignore_eos", settings.LeastTokens == int.MaxValue ? true : null);
        Add("min_tokens", settings.LeastTokens is > 0 and < int.MaxValue ? settings.LeastTokens : null);
        Add("stop_token_ids", ListOf([.. settings.StopTokens]));
        Add("skip_special_tokens", settings.ShowsControlTokens ? false : null);
        Add("num_ctx", settings.ContextLength);
        AddSamplers(options, sampling);
        foreach (var field in settings.NotForServers)
            options.Remove(field[(field.LastIndexOf('.') + 1)..]);
        return options;

        void AddGiven(SamplingFields field, string name, JsonNode value) => Add(name, sampling.Unset.HasFlag(field) ? null : value);

        void Add(string name, JsonNode? value)
        {
            if (value is not null)
                options[name] = value;
        }
    }

    private static void AddSamplers(JsonObject options, SamplingOptions sampling)
    {
        if (sampling.Dry is var (multiplier, growth, allowed, window, breakers))
        {
            (options["dry_multiplier"], options["dry_base"], options["dry_allowed_length"], options["dry_penalty_last_n"]) = (multiplier, growth, allowed, window);
            options["dry_sequence_breakers"] = new JsonArray([.. breakers.Select(Encoding.UTF8.GetString)]);
        }
        if (sampling.Xtc is var (probability, threshold))
            (options["xtc_probability"], options["xtc_threshold"]) = (probability, threshold);
        if (sampling.DynamicTemperature is var (range, exponent))
            (options["dynatemp_range"], options["dynatemp_exponent"]) = (range, exponent);
        if (sampling.Mirostat is var (version, tau, eta))
            (options["mirostat"], options["mirostat_tau"], options["mirostat_eta"]) = (version, tau, eta);
    }

    private static JsonArray? ListOf(JsonNode?[] items) => items.Length == 0 ? null : new(items);
}
