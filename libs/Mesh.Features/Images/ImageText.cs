using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Images;

namespace Mesh.Features.Images;

/// <summary>Reads the string by which a request gives an image. It stays UTF-8, since it may have many megabytes.</summary>
public static class ImageText
{
    private const int MaxUrlBytes = 16 << 10, MaxSchemeBytes = 32, MaxPrefixBytes = 1024;

    private static ReadOnlySpan<byte> Blanks => " \t\r\n"u8;

    /// <summary>The text of a JSON string.</summary>
    /// <exception cref="ImageException">It is none.</exception>
    public static ReadOnlyMemory<byte> Unquote(ReadOnlyMemory<byte> json)
    {
        if (!json.Span.Contains((byte)'\\'))
            return json[1..^1].Trim(Blanks);
        try
        {
            var text = new byte[json.Length];
            var reader = new Utf8JsonReader(json.Span);
            reader.Read();
            return text.AsMemory(0, reader.CopyString(text)).Trim(Blanks);
        }
        catch (InvalidOperationException)   // half a surrogate pair
        {
            throw NoBase64();
        }
    }

    /// <summary>Whether it names a file instead of holding one. Base64 has no colon.</summary>
    public static bool IsUrl(ReadOnlySpan<byte> text) => !IsData(text) && Start(text, MaxSchemeBytes).Contains((byte)':');

    /// <exception cref="ImageException">It is no URL.</exception>
    public static Uri UrlOf(ReadOnlySpan<byte> text) => text.Length <= MaxUrlBytes && Uri.TryCreate(Encoding.UTF8.GetString(text), UriKind.Absolute, out var url)
        ? url
        : throw new ImageException($"Its URL is not valid, or longer than {MaxUrlBytes >> 10} KiB.");

    /// <summary>Base64 of either alphabet, with or without padding and line breaks. The media type of a data URL is often wrong, and is ignored.</summary>
    /// <exception cref="ImageException">It is no base64, or too large.</exception>
    public static ReadOnlyMemory<byte> Decode(ReadOnlySpan<byte> text, ImageAllowance allowance)
    {
        if (IsData(text))
        {
            var comma = Start(text, MaxPrefixBytes).IndexOf((byte)',');
            if (comma < 0 || !Encoding.ASCII.GetString(text[..comma]).Contains("base64", StringComparison.OrdinalIgnoreCase))
                throw new ImageException("A data URL must have the form 'data:image/png;base64,...'.");
            text = text[(comma + 1)..];
        }
        text = text.TrimEnd("= \t\r\n"u8);
        var digits = text.Length;
        foreach (var blank in Blanks)
            digits -= text.Count(blank);
        var length = digits * 3L / 4;
        allowance.Check(length);
        return digits == 0 ? throw new ImageException("It is empty.") : Decode(text, new byte[length]);
    }

    /// <summary>Block by block, each without blanks and in one alphabet.</summary>
    private static byte[] Decode(ReadOnlySpan<byte> text, byte[] file)
    {
        Span<byte> block = stackalloc byte[4096];
        var (filled, written) = (0, 0);
        while (!text.IsEmpty)
        {
            var next = Start(text, block.Length - filled);
            if (next.IndexOfAny(Blanks) is >= 0 and var blank)
                next = next[..blank];
            next.CopyTo(block[filled..]);
            filled += next.Length;
            text = text[next.Length..].TrimStart(Blanks);
            if (filled < block.Length && !text.IsEmpty)
                continue;
            block.Replace((byte)'+', (byte)'-');
            block.Replace((byte)'/', (byte)'_');
            if (Base64Url.DecodeFromUtf8(block[..filled], file.AsSpan(written), out _, out var more) != OperationStatus.Done)
                throw NoBase64();
            (filled, written) = (0, written + more);
        }
        return written == file.Length ? file : throw NoBase64();
    }

    private static bool IsData(ReadOnlySpan<byte> text) => Ascii.EqualsIgnoreCase(Start(text, "data:".Length), "data:"u8);

    private static ReadOnlySpan<byte> Start(ReadOnlySpan<byte> text, int length) => text[..Math.Min(text.Length, length)];

    private static ImageException NoBase64() => new("It is not valid base64. Send the content of the file, and not its path.");
}
