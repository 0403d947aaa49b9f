using System.Text.Unicode;

namespace Mesh.Platform.Files;

/// <summary>
/// Reads text that people made or passed on: UTF-8, or what its byte order mark names. Lines then end with <c>\n</c>.
/// Nothing is guessed. Any other file is refused with its name, the line and what to do.
/// </summary>
public static class TextFile
{
    /// <summary>Unless a reader says otherwise.</summary>
    public const int MostBytes = 1 << 20;

    /// <exception cref="InvalidDataException">It is too large, or no text in UTF-8 or UTF-16; the message names the file.</exception>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static string Read(string path, int most = MostBytes) => Decode(ReadBytes(path, most), path);

    /// <summary>The bytes as they are, for a file that is hashed or signed.</summary>
    /// <inheritdoc cref="Read(string, int)"/>
    public static byte[] ReadBytes(string path, int most)
    {
        using var stream = Open(path);
        return ReadBytes(stream, path, most);
    }

    /// <param name="name">Of where the text comes from, for messages.</param>
    /// <inheritdoc cref="Read(string, int)"/>
    public static string Read(Stream stream, string name, int most = MostBytes) => Decode(ReadBytes(stream, name, most), name);

    /// <summary>Its lines without their ends; a last newline begins no other line.</summary>
    /// <inheritdoc cref="Read(string, int)"/>
    public static string[] ReadLines(string path, int most = MostBytes)
    {
        var text = Read(path, most);
        return text.Length == 0 ? [] : (text.EndsWith('\n') ? text[..^1] : text).Split('\n');
    }

    /// <inheritdoc cref="Read(string, int)"/>
    public static string Decode(ReadOnlySpan<byte> bytes, string name)
    {
        using var reader = new StreamReader(new MemoryStream(bytes.ToArray()));
        var text = reader.ReadToEnd().Replace("\r\n", "\n").Replace('\r', '\n');
        // The reader puts U+FFFD for bytes that it cannot read.
        if (!Utf8.IsValid(bytes) && text.IndexOf('\ufffd') is >= 0 and var wrong)
            throw Refusal(wrong, "bytes of another encoding");
        // UTF-16 without its mark would pass for UTF-8. A run of zeros is what a crash leaves, and the file's reader deals with that.
        if (text.IndexOf('\0') is >= 0 and var zero && text.AsSpan(zero) is not [_, '\0', ..])
            throw Refusal(zero, "a zero byte");
        return text;

        InvalidDataException Refusal(int at, string what) =>
            new($"{name} is not in UTF-8: line {1 + text.AsSpan(0, at).Count('\n')} has {what}. Save it as UTF-8.");
    }

    /// <summary>A text in which every line counts, such as a signed note: without the blanks that a chat or an editor leaves at the ends of lines and of the text, and with the last newline that they take.</summary>
    public static string Tidy(string text) => string.Join('\n', text.Split('\n').Select(line => line.TrimEnd())).Trim('\n') + "\n";

    /// <summary>The system says "access denied" of a folder too, which sends people the wrong way.</summary>
    private static FileStream Open(string path)
    {
        try
        {
            // Windows refuses any other reader while a rename, as that of DurableFile, still holds the file.
            return new(path, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete);
        }
        catch (UnauthorizedAccessException fault)
        {
            throw new UnreadableFileException(Directory.Exists(path) ? $"{path} is a folder; it must be a file." : $"{path} cannot be read: permission denied.", fault);
        }
        catch (ArgumentException fault)
        {
            throw new UnreadableFileException($"'{path}' is not a valid file name.", fault);
        }
    }

    /// <inheritdoc cref="Read(Stream, string, int)"/>
    public static byte[] ReadBytes(Stream stream, string name, int most)
    {
        using var bytes = new MemoryStream();
        var buffer = new byte[81920];
        for (int read; (read = stream.Read(buffer)) > 0;)   // a pipe has no length to ask for
        {
            bytes.Write(buffer, 0, read);
            if (bytes.Length > most)
                throw new InvalidDataException($"{name} is too large: at most {Size(most)} are read.");
        }
        return bytes.ToArray();
    }

    private static string Size(int bytes) => bytes >= 1 << 20 ? $"{bytes >> 20} MiB" : $"{bytes >> 10} KiB";
}
