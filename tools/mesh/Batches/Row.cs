using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Mesh.Tool.Batches;

internal sealed record Row(int Number, JsonObject Cells, string? Json = null)
{
    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public string Cell(string column) => TextOf(Cells[column]);

    public static string TextOf(JsonNode? cell) =>
        cell?.GetValueKind() == JsonValueKind.String ? (string)cell! : cell?.ToJsonString(Readable) ?? "";

    /// <returns>Null: it is no JSON, or has half a surrogate pair, which only writing finds.</returns>
    public static JsonNode? Parse(string json)
    {
        try
        {
            return JsonNode.Parse(json, null, new() { AllowDuplicateProperties = false }) is var node && TextOf(node) != "" ? node : null;
        }
        catch (Exception fault) when (fault is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
