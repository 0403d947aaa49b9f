using System.Runtime.InteropServices;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Mesh.Platform.Files;

namespace Mesh.Evaluation.Consensus;

/// <summary>Writes the weights of one consensus into a catalogue file. Its comments and layout stay, and it is saved as UTF-8.</summary>
/// <param name="ensemble">Its name or an alias.</param>
/// <param name="members">As the router names them.</param>
public sealed class CatalogueWeights(string path, string ensemble, string[] members)
{
    public static string TextOf(IEnumerable<string> names, IEnumerable<decimal> weights) =>
        "{ " + string.Join(", ", names.Zip(weights, (name, weight) =>
            FormattableString.Invariant($"\"{JsonEncodedText.Encode(name, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\": {weight}"))) + " }";

    /// <exception cref="EvaluationException">The file cannot be read, or does not have this consensus.</exception>
    public void Check() => Guarded(() => Edited([]));

    /// <inheritdoc cref="Check"/>
    public void Save(IEnumerable<decimal> weights) => Guarded(() =>
    {
        var (content, file) = (Edited(weights), File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path);
        var mode = OperatingSystem.IsWindows() ? default : File.GetUnixFileMode(file);
        DurableFile.Write(file, content);
        // A service may read the file as another user.
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(file, mode);
    });

    private static JsonElement? Field(JsonElement parent, string name) => parent.ValueKind != JsonValueKind.Object ? null
        : parent.EnumerateObject().Where(field => field.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Select(field => (JsonElement?)field.Value).LastOrDefault();

    private static JsonElement[] Items(JsonElement parent, string name) => Field(parent, name) is { ValueKind: JsonValueKind.Array } list ? [.. list.EnumerateArray()] : [];

    private byte[] Edited(IEnumerable<decimal> weights)
    {
        var saved = TextFile.ReadBytes(path, TextFile.MostBytes);
        var text = Encoding.UTF8.GetBytes(TextFile.Decode(saved, path).Replace("\n", saved.Contains((byte)'\r') ? "\r\n" : "\n"));
        using var document = JsonDocument.Parse(text, new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true });
        var entry = Items(document.RootElement, "ensembles").FirstOrDefault(one =>
            Items(one, "aliases").Select(alias => $"{alias}").Append($"{Field(one, "name")}").Contains(ensemble, StringComparer.OrdinalIgnoreCase));
        string[] names = [.. Items(entry, "experts").Select(name => $"{name}")];
        if (Field(entry, "consensus") is not { ValueKind: JsonValueKind.True } flag || !names.SequenceEqual(members, StringComparer.OrdinalIgnoreCase))
            throw EvaluationException.Usage(
                $"--save: '{path}' has no consensus '{ensemble}' of {string.Join(", ", members)}. Name the catalogue file that the mesh reads.");

        // The document reads the array in place, so a value's bytes tell where it stands.
        var old = JsonMarshal.GetRawUtf8Value(Field(entry, "weights") ?? flag);
        text.AsSpan().Overlaps(old, out var at);
        var value = (Field(entry, "weights") is null ? "true, \"weights\": " : "") + TextOf(names, weights);
        return [.. text.AsSpan(0, at), .. Encoding.UTF8.GetBytes(value), .. text.AsSpan(at + old.Length)];
    }

    private void Guarded(Action work)
    {
        try
        {
            work();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException or JsonException)
        {
            throw EvaluationException.Usage($"--save: '{path}' cannot be changed. {fault.Message}");
        }
    }
}
