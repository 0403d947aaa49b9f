using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Platform.Files;

namespace Mesh.Mcp.Setup;

/// <summary><c>mcp.json</c> in a data folder. No API changes it, and only its owner can read it.</summary>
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
            return setup.Faults().FirstOrDefault() is { } fault
                ? throw new InvalidDataException($"{Path} is damaged. {fault} Correct or delete the file.") : setup;
        }
        catch (JsonException fault)
        {
            // The parser's own message can quote a secret.
            throw new InvalidDataException($"{Path} is damaged at line {fault.LineNumber + 1 ?? 1}, or a newer release wrote it. Correct or delete the file.");
        }
    }

    /// <summary>It also ties allowed tools to their server, where they are not yet.</summary>
    /// <inheritdoc cref="Read"/>
    public void Change(Action<ToolSetup> change)
    {
        if (!Directory.Exists(data))
            OwnerOnly.MakeFolder(data);
        using var held = FileLock.TakeWatched($"{Path}.lock") ?? throw new IOException($"Another command is changing {Path}. Try again.");
        var setup = Read();
        change(setup);
        if (setup.Faults().FirstOrDefault() is { } fault)
            throw new InvalidDataException(fault);
        foreach (var (name, entry) in setup.Servers.Where(server => IsUntied(server.Value)).ToList())
            setup.Servers[name] = entry with { AllowFor = entry.Id };
        var bytes = JsonSerializer.SerializeToUtf8Bytes(setup, Json);
        DurableFile.Write(Path, bytes.Length <= TextFile.MostBytes ? bytes : throw new InvalidDataException($"{Path} would be too large."));
    }

    /// <summary>For allowed tools that were written by hand or before format 42. A file without any stays untouched.</summary>
    /// <inheritdoc cref="Read"/>
    public void TieAllowedTools()
    {
        if (Read().Servers.Values.Any(IsUntied))
            Change(_ => { });
    }

    private static bool IsUntied(ServerEntry entry) => entry is { Allow: [_, ..], AllowFor: null };
}
