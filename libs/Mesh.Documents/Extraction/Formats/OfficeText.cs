using System.IO.Compression;
using Mesh.Contracts.Documents;

namespace Mesh.Documents.Extraction.Formats;

/// <summary>Word's, PowerPoint's and Excel's files are ZIP archives, whose folders tell which they are.</summary>
internal static class OfficeText
{
    private const long MaxUnpackedBytes = 512 << 20;

    public static Document Read(byte[] bytes)
    {
        using var zip = new ZipArchive(new MemoryStream(bytes));
        // .NET unpacks no more than an entry declares, so a false size does not get around this.
        if (zip.Entries.Sum(entry => (double)entry.Length) > MaxUnpackedBytes)
            throw new DocumentException(
                $"The file unpacks to more than {MaxUnpackedBytes >> 20} MiB, like an archive bomb. If it is genuine, split it.");
        using var file = new MemoryStream(bytes, writable: false);
        return Has("word/") ? WordText.Read(file)
            : Has("ppt/") ? SlideText.Read(file)
            : Has("xl/") ? SheetText.ReadExcel(file)
            : zip.GetEntry("mimetype") is null ? throw Refusals.Archive()
            : throw Refusals.Unsupported("in OpenDocument's or EPUB's format", "Save it as .docx, .xlsx, .pptx or PDF.");

        bool Has(string folder) =>
            zip.GetEntry("[Content_Types].xml") is not null
                && zip.Entries.Any(entry => entry.FullName.StartsWith(folder, StringComparison.Ordinal));
    }
}
