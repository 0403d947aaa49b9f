using System.Text;
using System.Text.RegularExpressions;
using Mesh.Contracts.Documents;

namespace Mesh.Documents.Extraction.Formats;

internal enum FileFormat : byte { Text, Markdown, Csv, Tsv, Html, Pdf, Zip }

/// <summary>Tells a file's format. Its first bytes decide, and its extension only chooses among the kinds of text.</summary>
internal static partial class FileFormats
{
    private const int HeadBytes = 1024;

    /// <exception cref="DocumentException">No reader takes it.</exception>
    public static FileFormat Of(string name, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > Document.MaxBytes)
            throw new DocumentException($"The file is larger than {Document.MaxBytes >> 20} MiB. Split it.");
        var head = Encoding.Latin1.GetString(bytes[..Math.Min(bytes.Length, HeadBytes)]);
        var extension = Path.GetExtension(name).ToLowerInvariant();
        var claimsBinary = extension is ".pdf" or ".docx" or ".xlsx" or ".pptx";
        return bytes switch
        {
            [] => throw Refusals.Empty(),
            [(byte)'P', (byte)'K', 3 or 5, 4 or 6, ..] => FileFormat.Zip,
            // Office keeps an encrypted file in the container of its old formats.
            [0xd0, 0xcf, 0x11, 0xe0, ..] when bytes.IndexOf(Encoding.Unicode.GetBytes("EncryptedPackage")) >= 0 => throw Refusals.Locked(),
            [0xd0, 0xcf, 0x11, 0xe0, ..] =>
                throw Refusals.Unsupported("in an old format of Office, such as .doc, .xls or .ppt", "Save it as .docx, .xlsx, .pptx or PDF."),
            _ when head.StartsWith(@"{\rtf", StringComparison.Ordinal) => throw Refusals.Unsupported("in RTF", "Save it as .docx or PDF."),
            _ when Image().IsMatch(head) => throw Refusals.Unsupported("an image", "If it shows text, run text recognition (OCR) on it first."),
            _ when Archive().IsMatch(head) => throw Refusals.Archive(),
            // A PDF may have other bytes before its header, but a text may also mention that header.
            _ when head.IndexOf("%PDF-", StringComparison.Ordinal) is >= 0 and var start
                && (start == 0 || claimsBinary || bytes.TrimEnd("\0\r\n "u8).EndsWith("%%EOF"u8)) => FileFormat.Pdf,
            // Web applications export pages under Office's names. Under any other name, a page is source code.
            _ when (claimsBinary || extension is "" or ".doc" or ".xls") && Page().IsMatch(head) => FileFormat.Html,
            _ when claimsBinary && bytes.Contains((byte)0) => throw Refusals.Damaged(),
            _ => extension switch
            {
                ".md" or ".markdown" or ".mdx" => FileFormat.Markdown,
                ".csv" => FileFormat.Csv,
                ".tsv" => FileFormat.Tsv,
                ".html" or ".htm" or ".xhtml" => FileFormat.Html,
                _ => FileFormat.Text,
            },
        };
    }

    /// <summary>PNG, JPEG, GIF, TIFF, WebP, and HEIC or AVIF.</summary>
    [GeneratedRegex(@"^(\x89PNG|\xff\xd8\xff|GIF8[79]a|II\*\0|MM\0\*|RIFF....WEBP|....ftyp(hei|mif|avif))", RegexOptions.Singleline)]
    private static partial Regex Image();

    /// <summary>gzip, bzip2, xz, Zstandard, 7-Zip, RAR and tar.</summary>
    [GeneratedRegex(@"^(\x1f\x8b|BZh\d1AY|\xfd7zXZ|\(\xb5/\xfd|7z\xbc\xaf|Rar!\x1a|.{256}\0ustar)", RegexOptions.Singleline)]
    private static partial Regex Archive();

    [GeneratedRegex(@"^(\xef\xbb\xbf)?\s*(<[?!][^>]*>\s*)*<(!doctype html|html|table)\b", RegexOptions.IgnoreCase)]
    private static partial Regex Page();
}
