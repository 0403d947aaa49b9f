using System.IO.Compression;
using System.Text;
using Mesh.Contracts.Documents;
using Mesh.Documents.Extraction.Child;
using Mesh.Documents.Extraction.Formats;

namespace Mesh.Documents.Tests.Extraction;

/// <summary>
/// Makes files, and reads them in this process. LibreOffice wrote the samples of Office, <c>travel.pdf</c> and <c>columns.pdf</c>.
/// </summary>
internal static class Files
{
    static Files() => Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

    public static byte[] Sample(string name) => File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Extraction", "Samples", name));

    public static byte[] Encoded(string text, int codePage = 65001) => Encoding.GetEncoding(codePage).GetBytes(text);

    public static Document Read(string name, string text) => Read(name, Encoded(text));

    public static Document Read(string name, byte[]? bytes = null)
    {
        bytes ??= Sample(name);
        var reply = ParserProgram.Parse(FileFormats.Of(name, bytes), bytes);
        var document = reply.Document ?? throw new DocumentException(reply.Refusal, reply.IsUnsupported);
        Assert.Equal(0, document.Sections[0].Start);
        Assert.All(document.Parts(), part => Assert.NotEmpty(part.Text));
        return document;
    }

    public static IEnumerable<(int Page, string Heading, bool IsTable, string Text)> Parts(this Document document) =>
        document.Sections.Select((one, i) =>
        (one.Page, one.Heading, one.IsTable,
            document.Text[one.Start..(i + 1 < document.Sections.Count ? document.Sections[i + 1].Start : document.Text.Length)]));

    /// <summary>A sample of Office, or an empty archive, with these entries in place of its own.</summary>
    public static byte[] Zip(string? sample, params (string Name, string Text)[] entries)
    {
        using var file = new MemoryStream();
        file.Write(sample is null ? [] : Sample(sample));
        using (var zip = new ZipArchive(file, ZipArchiveMode.Update, leaveOpen: true))
            foreach (var (name, text) in entries)
            {
                zip.GetEntry(name)?.Delete();
                using var entry = zip.CreateEntry(name, CompressionLevel.Fastest).Open();
                entry.Write(Encoded(text));
            }
        return file.ToArray();
    }

    public static byte[] Word(string body, string styles = "") => Zip("travel.docx",
        ("word/document.xml", WordPart("document", $"<w:body>{body}</w:body>")), ("word/styles.xml", WordPart("styles", styles)));

    private static string WordPart(string root, string content) =>
        $"<w:{root} xmlns:w='http://schemas.openxmlformats.org/wordprocessingml/2006/main'>{content}</w:{root}>";
}
