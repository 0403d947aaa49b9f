using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>The model that <c>mesh serve</c> loads while its router starts. It is only a hint: a missing or damaged note costs a moment.</summary>
/// <remarks>The note has two lines: the SHA-256 of the catalogue's paths, and the last leader's specification as JSON.</remarks>
/// <param name="data">The data folder.</param>
/// <param name="models">As <c>Mesh:Models</c>.</param>
public sealed class FirstModel(string data, string models)
{
    private const int MaxBytes = 4 << 20;

    private readonly string _path = Path.Combine(data, "first-model");

    /// <returns>The last leader under this catalogue, else its only model. Null: there is neither.</returns>
    public ExpertSpec? Read() => Try((listed, heading) =>
        File.Exists(_path) && TextFile.Read(_path, MaxBytes) is var note && note.StartsWith(heading, StringComparison.Ordinal)
            ? JsonSerializer.Deserialize(note.AsSpan(heading.Length), RunnerJson.Default.ExpertSpec)
            : listed is [var only] ? only : null);

    /// <summary>A model that runs elsewhere is noted as none.</summary>
    public void Write(ExpertSpec leader) => Try((_, heading) =>
    {
        var local = leader.Source.RunsOnWorker ? leader : null;
        File.WriteAllText(_path, heading + JsonSerializer.Serialize(local, RunnerJson.Default.Options));
        return local;
    });

    private ExpertSpec? Try(Func<IReadOnlyList<ExpertSpec>, string, ExpertSpec?> use)
    {
        try
        {
            var listed = ModelCatalog.Read(models, Environment.CurrentDirectory);
            var paths = Encoding.UTF8.GetBytes(string.Join('\n', listed.Select(spec => spec.ModelPath)));
            return use(listed, $"{Convert.ToHexStringLower(SHA256.HashData(paths))}\n");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException or JsonException
            or CatalogException)
        {
            return null;
        }
    }
}
