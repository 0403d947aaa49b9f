using System.Text;

namespace Mesh.Platform.Files;

/// <summary>
/// Reads text that people made or passed on, however their editor, shell or chat saved it: with a byte-order mark or without, in UTF-8 or UTF-16, with the line ends of any system.
/// Whoever reads it gets lines that end with <c>\n</c>. What would have to be guessed, such as a code page, is refused with the file, the line and what to do.
/// </summary>
public static class TextFile
{
    /// <summary>Unless a reader says otherwise.</summary>
    public const int MostBytes = 1 << 20;

    private static readonly Encoding Utf8 = new UTF8Encoding(false, throwOnInvalidBytes: true);
    private static readonly Encoding LittleEndian = new UnicodeEncoding(bigEndian: false, false, throwOnInvalidBytes: true);
    private static readonly Encoding BigEndian = new UnicodeEncoding(bigEndian: true, false, throwOnInvalidBytes: true);
    private static readonly Encoding Windows = CodePagesEncodingProvider.Instance.GetEncoding(1252)!;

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
        var (encoding, mark) = EncodingOf(bytes);
        try
        {
            return encoding.GetString(bytes[mark..]).Replace("\r\n", "\n").Replace('\r', '\n');
        }
        catch (DecoderFallbackException fault)
        {
            throw new InvalidDataException(encoding == Utf8
                ? NoUtf8(bytes, mark + fault.Index, name)
                : $"{name} is damaged: it has the byte order mark of {(mark == 4 ? "UTF-32" : "UTF-16")} but is not valid in that encoding.");
        }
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

    /// <returns>The encoding, and the length of its byte-order mark.</returns>
    private static (Encoding Encoding, int Mark) EncodingOf(ReadOnlySpan<byte> bytes) => bytes switch
    {
        [0xEF, 0xBB, 0xBF, ..] => (Utf8, 3),
        [0xFF, 0xFE, 0, 0, ..] => (new UTF32Encoding(bigEndian: false, false, throwOnInvalidCharacters: true), 4),
        [0, 0, 0xFE, 0xFF, ..] => (new UTF32Encoding(bigEndian: true, false, throwOnInvalidCharacters: true), 4),
        [0xFF, 0xFE, ..] => (LittleEndian, 2),
        [0xFE, 0xFF, ..] => (BigEndian, 2),
        // Text in UTF-8 has no zero bytes. In UTF-16 every space, digit and line end has one, all on the same side.
        _ when bytes.Length % 2 == 0 && Zeros(bytes) is var (even, odd) && even != odd => (odd > even ? LittleEndian : BigEndian, 0),
        _ => (Utf8, 0),
    };

    private static (int Even, int Odd) Zeros(ReadOnlySpan<byte> bytes)
    {
        var (even, odd) = (0, 0);
        if (bytes.Contains((byte)0))
            for (var i = 0; i < bytes.Length; i += 2)
                (even, odd) = (even + (bytes[i] == 0 ? 1 : 0), odd + (bytes[i + 1] == 0 ? 1 : 0));
        return (even, odd);
    }

    private static string NoUtf8(ReadOnlySpan<byte> bytes, int at, string name)
    {
        var line = 1 + bytes[..at].Count((byte)'\n');
        var letter = Windows.GetString(bytes.Slice(at, 1));
        var reading = char.IsControl(letter[0]) ? $"the byte {bytes[at]:X2}" : $"the byte {bytes[at]:X2}, which is '{letter}' in Windows-1252";
        return $"{name} is not in UTF-8: line {line} has {reading}. Save it as UTF-8.";
    }

    private static string Size(int bytes) => bytes >= 1 << 20 ? $"{bytes >> 20} MiB" : $"{bytes >> 10} KiB";
}
