using Mesh.Platform.Files;

namespace Mesh.Tool;

/// <summary>Files that the user names: one that cannot be read is a wrong argument.</summary>
internal static class Files
{
    public static byte[] ReadBytes(string path, int most) => Read(() => TextFile.ReadBytes(path, most));

    /// <summary>Text, however it was saved.</summary>
    /// <param name="path">"-" is standard input.</param>
    public static string ReadText(string path) => Read(() => path == "-" ? TextFile.Read(StandardStreams.OpenInput(), "standard input") : TextFile.Read(path));

    /// <summary>With any reader whose faults name the file.</summary>
    public static T Read<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception fault) when (fault is IOException or InvalidDataException)
        {
            throw ToolException.Usage(fault.Message);
        }
    }

    /// <summary>A signed note: its signature is over its lines, not over what a mail or an editor did to their ends.</summary>
    /// <inheritdoc cref="ReadText"/>
    public static string ReadNote(string path) => TextFile.Tidy(ReadText(path));
}
