using System.Text;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Starting;

/// <summary>
/// A data folder remembers that its mesh asks everybody for a key, so that a start without the setting does not open it.
/// The note holds the path of the file of keys. It is empty once the owner has lifted the lock.
/// </summary>
public static class MeshLock
{
    public const string Setting = "Mesh:ApiKeysFile", LiftCommand = "mesh api-keys unlock";

    private const string SignInSetting = "Mesh:Oidc:Authority";

    /// <returns>The file of keys. Null: the mesh is not locked.</returns>
    /// <exception cref="IOException">A note cannot be read.</exception>
    public static string? Read(string data)
    {
        if (File.Exists(NoteIn(data)))
            return TextFile.Read(NoteIn(data)).Trim() is { Length: > 0 } file ? Path.GetFullPath(file, data) : null;
        // Before data format 40, only the settings of the last start tell.
        var last = LastStart.Read(data) ?? RestoredFolder.ReadSettings(data);
        return last?.GetValueOrDefault(Setting) ?? (last?.ContainsKey(SignInSetting) == true ? Path.Combine(data, "api-keys") : null);
    }

    /// <summary>From the next start on.</summary>
    public static void Lift(string data)
    {
        if (RestoredFolder.ReadSettings(data) is { } restored && restored.Remove(Setting))
            RestoredFolder.WriteSettings(data, restored);
        DurableFile.Write(NoteIn(data), []);
    }

    /// <summary>Sets the file of keys that this start does not name.</summary>
    /// <exception cref="StartException">The note cannot be read, or the file is gone.</exception>
    internal static void Apply(IConfiguration configuration, string root, TextWriter screen)
    {
        if (!string.IsNullOrWhiteSpace(configuration[Setting]))
            return;
        var data = configuration[PathSettings.Data] is { Length: > 0 } given ? GivenPath.Here.ResolveData(given) : Installation.DataOf(root);
        try
        {
            if (Read(data) is not { } file)
                return;
            if (configuration[SignInSetting] is not { Length: > 0 } && !File.Exists(file))
                throw new StartException(
                    $"This mesh is locked, and its file of keys is missing: {file}. Name it with Mesh__ApiKeysFile, or lift the lock with `{LiftCommand}`.");
            configuration[Setting] = file;
            screen.WriteLine($"This mesh is locked with the keys in {file}. `{LiftCommand}` lifts that.");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new StartException($"Cannot tell whether the mesh in '{data}' is locked: {fault.Message}");
        }
    }

    /// <summary>The caller holds the data folder, and has not yet noted this start's settings.</summary>
    internal static void Remember(MeshSettings mesh, IConfiguration configuration)
    {
        // A company's sign-in implies the file. A backup takes it from this start's settings, and so restores a locked mesh.
        if (mesh.KeysFile is not null)
            configuration[Setting] = mesh.KeysFile;
        // The router refuses a mistyped path, which must not replace the right one.
        var file = File.Exists(mesh.KeysFile) || configuration[SignInSetting] is { Length: > 0 } ? mesh.KeysFile : Read(mesh.Data);
        if (file is null && mesh.KeysFile is null)
            return;
        // A file inside the folder moves with it.
        var note = file is null ? ""
            : file.StartsWith(mesh.Data + Path.DirectorySeparatorChar, StringComparison.Ordinal) ? Path.GetRelativePath(mesh.Data, file) : file;
        if (!File.Exists(NoteIn(mesh.Data)) || TextFile.Read(NoteIn(mesh.Data)) != note)
            DurableFile.Write(NoteIn(mesh.Data), Encoding.UTF8.GetBytes(note));
    }

    private static string NoteIn(string data) => Path.Combine(data, "locked");
}
