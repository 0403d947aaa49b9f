using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Sampling;
using Mesh.Serving.Requests;
using Mesh.Store.Settings;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.Ollama;

/// <summary>
/// A request's <c>options</c>, with Ollama's defaults. Ollama checks only their types, so a value out of range becomes the nearest that is allowed.
/// Options for hardware and unknown ones are <see cref="IgnoredFields"/>.
/// </summary>
internal readonly struct OllamaOptions(JsonFields? options, RouterOptions limits)
{
    private const int MaxCount = 1 << 20;

    public SamplingOptions Sampling => new()
    {
        Unset = Unset("temperature", SamplingFields.Temperature) | Unset("top_k", SamplingFields.TopK) | Unset("top_p", SamplingFields.TopP) | Unset("min_p", SamplingFields.MinP)
            | Unset("repeat_penalty", SamplingFields.RepetitionPenalty) | Unset("repeat_last_n", SamplingFields.PenaltyWindow) | Unset("seed", SamplingFields.Seed)
            | Unset("typical_p", SamplingFields.TypicalP) | Unset("presence_penalty", SamplingFields.PresencePenalty)
            | Unset("frequency_penalty", SamplingFields.FrequencyPenalty),
        Temperature = Within("temperature", 0, SamplingReader.MaxTemperature) ?? 0.8f,
        TopK = (int)(Within("top_k", 0, MaxCount) ?? 40),
        TopP = Within("top_p", 1e-6, 1) ?? 0.9f,
        MinP = Within("min_p", 0, 0.999) ?? (Number("top_p") is null && Number("top_k") is null ? (float)limits.MinP : 0),
        TypicalP = Within("typical_p", 0, 1) is > 0 and var typical ? typical : 1,
        Seed = Number("seed") is >= 0 and var seed ? (long)seed : null,
        PresencePenalty = Within("presence_penalty", -SamplingReader.MaxPenalty, SamplingReader.MaxPenalty) ?? 0,
        FrequencyPenalty = Within("frequency_penalty", -SamplingReader.MaxPenalty, SamplingReader.MaxPenalty) ?? 0,
        RepetitionPenalty = options is { } given ? SamplingReader.ReadRepetitionPenalty(new(given, "repeat_penalty")) : 1,
        PenaltyWindow = (Within("repeat_last_n", -1, MaxCount) ?? 64) is >= 0 and var window ? (int)window : null,
    };

    /// <summary>Null: no limit.</summary>
    public int? MaxTokens => Number("num_predict") is >= 1 and var most ? (int)Math.Min(most, limits.MaxTokens) : null;

    /// <inheritdoc cref="CompletionSettings.ContextLength"/>
    public int? ContextLength => options is { } all && all.TryGet("num_ctx", out var given) && given.ValueKind == JsonValueKind.Number
        && given.TryGetInt32(out var tokens) && tokens > 0 ? Math.Min(tokens, MaxCount) : null;

    public IReadOnlyList<byte[]> Stops => options is { } given ? SettingsReader.ReadStops(given, "stop") : [];

    public TagLimits Overrides => Given("num_predict", TagLimits.MaxTokens) | Given("stop", TagLimits.Stops) | Given("num_ctx", TagLimits.ContextLength);

    private TagLimits Given(string name, TagLimits limit) => options?.Has(name) == true ? limit : TagLimits.None;

    private SamplingFields Unset(string name, SamplingFields field) => Number(name) is null ? field : SamplingFields.None;

    private double? Number(string name) => options?.Number(name, double.MinValue, double.MaxValue);

    private float? Within(string name, double least, double most) => Number(name) is { } number ? (float)Math.Clamp(number, least, most) : null;
}
