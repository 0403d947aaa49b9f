using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Platform.Files;

namespace Mesh.Mcp.Setup;

/// <summary><c>mcp.json</c> in a data folder. Only <c>mesh mcp</c> writes it, and only its owner can read it.</summary>
public sealed class SetupFile(string data)
{
    public const string Name = "mcp.json";

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        RespectNullableAnnotations = true,
        AllowDuplicateProperties = false,
        // A change would otherwise drop what a newer release wrote.
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    public string Path { get; } = System.IO.Path.Combine(data, Name);

    /// <exception cref="InvalidDataException">It is damaged.</exception>
    /// <exception cref="IOException">It cannot be read.</exception>
    public ToolSetup Read()
    {
        if (!System.IO.Path.Exists(Path))
            return new();
        try
        {
            var setup = JsonSerializer.Deserialize<ToolSetup>(TextFile.Read(Path), Json) ?? throw new JsonException();
            return setup.Faults().FirstOrDefault() is { } fault ? throw new InvalidDataException($"{Path} is damaged. {fault} Correct or delete the file.") : setup;
        }
        catch (JsonException fault)
        {
            // The parser's own message can quote a secret.
            throw new InvalidDataException($"{Path} is damaged at line {fault.LineNumber + 1 ?? 1}, or a newer release wrote it. Correct or delete the file.");
        }
    }

    /// <inheritdoc cref="Read"/>
    public void Change(Action<ToolSetup> change)
    {
        if (!Directory.Exists(data))
            OwnerOnly.MakeFolder(data);
        using var held = FileLock.TakeWatched($"{Path}.lock") ?? throw new IOException($"Another command is changing {Path}. Try again.");
        var setup = Read();
        change(setup);
        var bytes = JsonSerializer.SerializeToUtf8Bytes(setup, Json);
        if ((setup.Faults().FirstOrDefault() ?? (bytes.Length > TextFile.MostBytes ? $"{Path} would be too large." : null)) is { } fault)
            throw new InvalidDataException(fault);
        DurableFile.Write(Path, bytes);
    }
}
