using System.Text.Json;
using Mesh.Contracts.Experts;

namespace Mesh.Platform.Catalog;

/// <summary>Reads the parameters of a Modelfile. One that is unknown, or has a value that no request could have, does not apply.</summary>
internal sealed class OllamaParameters
{
    private const int MaxCount = 1 << 20, MaxStops = 64, MaxStopLength = 256, MaxWritten = 256, MaxShown = 32;

    private readonly Dictionary<string, JsonElement> _left;

    private OllamaParameters(Dictionary<string, JsonElement> given) => _left = new(given);

    /// <param name="ignored">The names of those that do not apply.</param>
    public static TagParameters Read(Dictionary<string, JsonElement> given, out string[] ignored)
    {
        var reader = new OllamaParameters(given);
        var parameters = reader.Read() with
        {
            Written = [.. given.SelectMany(one => ValuesOf(one.Value).Select(value => new WrittenParameter(one.Key, value.GetRawText()))).Take(MaxWritten)],
        };
        ignored = [.. reader._left.Keys.Take(MaxShown).Select(name => string.Concat(name.Take(MaxShown).Select(letter => char.IsControl(letter) ? '?' : letter)))];
        return parameters;
    }

    public static string[] NotesOf(string[] ignored) =>
        ignored.Length == 0 ? [] : [$"These parameters of the Modelfile do not apply here: {string.Join(", ", ignored)}."];

    private static JsonElement[] ValuesOf(JsonElement value) => value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [value];

    private TagParameters Read() => new()
    {
        Sampling = new ModelSampling
        {
            Temperature = (float?)Take("temperature", 0, 2),
            TopK = (int?)Take("top_k", -1, MaxCount),
            TopP = (float?)Take("top_p", 0, 1),
            MinP = (float?)Take("min_p", 0, 0.999),
            RepetitionPenalty = (float?)Take("repeat_penalty", 0.01, 10),
            PenaltyWindow = (int?)Take("repeat_last_n", ModelSampling.WholeText, MaxCount),
        }.Checked(vocabularySize: 0),
        TypicalP = (float?)Take("typical_p", 1e-6, 1),
        PresencePenalty = (float?)Take("presence_penalty", -2, 2),
        FrequencyPenalty = (float?)Take("frequency_penalty", -2, 2),
        Seed = Take("seed", long.MinValue, long.MaxValue) is >= 0 and var seed ? (long)seed : null,
        MaxTokens = Take("num_predict", int.MinValue, int.MaxValue) is >= 1 and var tokens ? (int)tokens : null,
        ContextLength = Take("num_ctx", 0, int.MaxValue) is >= 1 and var length ? (int)length : null,
        Stops = TakeStops(),
    };

    private double? Take(string name, double min, double max) =>
        _left.GetValueOrDefault(name) is { ValueKind: JsonValueKind.Number } value && value.TryGetDouble(out var number) && number >= min && number <= max && _left.Remove(name)
            ? number
            : null;

    private string[] TakeStops() =>
        _left.TryGetValue("stop", out var value) && ValuesOf(value) is { Length: <= MaxStops } stops
        && Array.TrueForAll(stops, stop => stop.ValueKind == JsonValueKind.String && stop.GetString()!.Length <= MaxStopLength) && _left.Remove("stop")
            ? [.. stops.Select(stop => stop.GetString()!).Where(stop => stop.Length > 0)]
            : [];
}
