using Mesh.Platform.Files;

namespace Mesh.Platform.Paths;

/// <summary>The mark in the data folder of a home whose mesh was restored elsewhere (format 34). No backup takes it along.</summary>
public static class ReplacedHome
{
    public const string Warning = "This home was replaced: its mesh was restored from a backup elsewhere, and its machines refuse it.";

    public const string Remedy = "To move the mesh back, back up the new home, move this data folder away and restore the backup. "
        + $"To run this copy apart from the mesh, start it with --{AllowSetting}=true.";

    public const string AllowSetting = "Mesh:AllowReplaced";

    public static bool IsMarked(string data) => File.Exists(FileIn(data));

    /// <exception cref="IOException">It is not known to be on disk.</exception>
    public static void Mark(string data) => DurableFile.Write(FileIn(data), []);

    public static void Unmark(string data) => File.Delete(FileIn(data));

    private static string FileIn(string data) => Path.Combine(data, "replaced.mark");
}
