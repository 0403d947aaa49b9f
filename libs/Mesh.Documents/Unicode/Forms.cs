using System.IO.Compression;
using System.Text.Json;

namespace Mesh.Documents.Unicode;

/// <summary>
/// Unicode's normal forms of single characters, by their codes. .NET normalizes only with the system's ICU, which the mesh does not ask for.
/// <c>make-forms</c> writes the tables.
/// </summary>
/// <param name="Folded">NFKD, with the case folded.</param>
/// <param name="Plain">NFKC of what only fonts need: ligatures, Arabic's positional forms, and look-alikes of Han characters.</param>
internal sealed record Forms(Dictionary<int, string> Folded, Dictionary<int, string> Plain)
{
    public static Forms Read()
    {
        using var json = new GZipStream(typeof(Forms).Assembly.GetManifestResourceStream("forms")!, CompressionMode.Decompress);
        return JsonSerializer.Deserialize<Forms>(json)!;
    }
}
