using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>The model that <c>mesh serve</c> loads while its router starts. It is only a hint: a missing or damaged note costs a moment.</summary>
/// <remarks>The note has two lines: the SHA-256 of <paramref name="models"/>, and the last leader's specification as JSON.</remarks>
/// <param name="data">The data folder.</param>
/// <param name="models">As <c>Mesh:Models</c>.</param>
public sealed class FirstModel(string data, string models)
{
    private const int MaxBytes = 4 << 20;

    private readonly string _path = Path.Combine(data, "first-model");

    private string Heading => $"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(models)))}\n";

    /// <returns>The last leader under this setting, else the only model that it names. Null: there is neither.</returns>
    public ExpertSpec? Read()
    {
        try
        {
            return File.Exists(_path) && TextFile.Read(_path, MaxBytes) is var note && note.StartsWith(Heading, StringComparison.Ordinal)
                ? JsonSerializer.Deserialize<ExpertSpec>(note.AsSpan(Heading.Length), RunnerJson.Default.Options)
                : ModelCatalog.Read(models, Environment.CurrentDirectory) is [var only] ? only : null;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException or JsonException or CatalogException)
        {
            return null;
        }
    }

    /// <summary>A model that runs elsewhere is noted as none.</summary>
    public void Write(ExpertSpec leader) => BestEffort.Try(() =>
    {
        var local = leader.Source.Kind is SourceKind.File or SourceKind.Hub ? leader : null;
        File.WriteAllText(_path, Heading + JsonSerializer.Serialize(local, RunnerJson.Default.Options));
        return _path;
    });
}
