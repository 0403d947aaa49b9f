namespace Dapr.Sidecar.Storage;

/// <summary>The form of the data in a --state-dir, a number in its file <c>format</c>. Compiled into the hosting too, which has older data moved before any sidecar opens them.</summary>
/// <remarks><c>mesh doctor</c> has it as well.</remarks>
internal static class DataFormat
{
    private const string Newest = "2";

    public static bool IsNewest(string folder) => Read(folder) == Newest;

    /// <exception cref="FormatException">They are of a version that is not known here.</exception>
    public static void Check(string folder)
    {
        if (Read(folder) is var found and not ("1" or Newest))
            throw new FormatException($"The data in '{Path.GetFullPath(folder)}' have format {found}, and this version reads formats up to {Newest}. Start the version that wrote them, or choose another data folder.");
    }

    /// <summary>Once everything is moved.</summary>
    public static void Mark(string folder)
    {
        if (File.Exists(FileIn(folder)) && IsNewest(folder))
            return;
        var part = FileIn(folder) + ".part";
        // After a power cut, an empty file would read as an unknown format.
        using (var file = File.Create(part))
        {
            file.Write(System.Text.Encoding.ASCII.GetBytes(Newest));
            file.Flush(flushToDisk: true);
        }
        File.Move(part, FileIn(folder), overwrite: true);
    }

    /// <summary>Format 1 had no number, but it had the embedded sidecar's own database; what daprd alone wrote is as it should be.</summary>
    private static string Read(string folder) =>
        File.Exists(FileIn(folder)) ? File.ReadAllText(FileIn(folder)).Trim() : File.Exists(Path.Combine(folder, "sidecar.db")) ? "1" : Newest;

    private static string FileIn(string folder) => Path.Combine(folder, "format");
}
