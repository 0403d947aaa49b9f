using System.Text.Json;
using Mesh.Serving.Grading;

namespace Mesh.Bench.Memories;

/// <summary>A line of a file of corrections, or of questions with their answers.</summary>
internal sealed class Correction(JsonElement line)
{
    public string Question => this["question"][0];

    public string Text => this["correction"][0];

    /// <summary>A field has one text or a list of them.</summary>
    public string[] this[string field] =>
        !line.TryGetProperty(field, out var value) ? [] : value.ValueKind == JsonValueKind.Array ? value.Deserialize<string[]>()! : [value.GetString()!];

    public static Correction[] Load(string path) => [.. File.ReadLines(path).Select(line => new Correction(JsonElement.Parse(line)))];

    public bool IsIn(string answer) => this["accept"].Any(new Mentions(answer).Affirms);
}
