using System.Text;
using Mesh.Contracts.Documents;
using Mesh.Documents.Extraction.Formats;

namespace Mesh.Documents.Extraction.Child;

/// <summary>The child process that parses files, one after another. Only it loads the parsers.</summary>
public static class ParserProgram
{
    public const string Command = "extract-text";

    internal const int OutOfMemory = 3;

    /// <summary>The same on every system. It holds thousands of nested elements.</summary>
    private const int StackBytes = 4 << 20;

    /// <summary>Returns when its input ends, also in the middle of a file. So it ends with its parent.</summary>
    public static int Run()
    {
        Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
        // A lenient parser would catch it, and go on without a part of the text.
        AppDomain.CurrentDomain.FirstChanceException += (_, thrown) =>
        {
            if (thrown.Exception is OutOfMemoryException)
                Environment.Exit(OutOfMemory);
        };
        var (input, output) = (new BinaryReader(Console.OpenStandardInput()), Console.OpenStandardOutput());
        Console.SetOut(TextWriter.Null);
        while (ParserWire.ReadRequest(input) is var (format, bytes))
            new Thread(() => ParserWire.WriteReply(output, Parse(format, bytes)), StackBytes) { IsBackground = true }.Start();
        return 0;
    }

    internal static ParserWire.Reply Parse(FileFormat format, byte[] bytes)
    {
        try
        {
            return new(format switch
            {
                FileFormat.Markdown => MarkdownText.Read(bytes),
                FileFormat.Csv or FileFormat.Tsv => SheetText.ReadCsv(bytes, format == FileFormat.Tsv ? '\t' : null),
                FileFormat.Html => HtmlText.Read(bytes),
                FileFormat.Pdf => PdfText.Read(bytes),
                FileFormat.Zip => OfficeText.Read(bytes),
                _ => PlainText.Read(bytes),
            });
        }
        catch (Exception fault)
        {
            // Parsers throw whatever a broken file leads them to, and their messages may quote it.
            var refusal = fault as DocumentException ?? (fault is InsufficientExecutionStackException ? Refusals.TooDeep() : Refusals.Damaged());
            return new(null, refusal.Message, refusal.Code == "unsupported_file");
        }
    }
}
