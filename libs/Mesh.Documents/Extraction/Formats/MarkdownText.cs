using Markdig;
using Markdig.Extensions.Tables;
using Markdig.Syntax;
using Mesh.Contracts.Documents;

namespace Mesh.Documents.Extraction.Formats;

/// <summary>Markdown stays as it is written. Its headings and tables begin sections.</summary>
internal static class MarkdownText
{
    private static readonly MarkdownPipeline Pipeline = new MarkdownPipelineBuilder().UsePipeTables().UseYamlFrontMatter().Build();

    public static Document Read(byte[] bytes)
    {
        var (text, document, done) = (PlainText.Decode(bytes), new DocumentBuilder(), 0);
        foreach (var block in Parse(text).Where(block => block is HeadingBlock or Table))
        {
            var start = Math.Max(done, text.AsSpan(0, block.Span.Start).LastIndexOf('\n') + 1);
            document.Verbatim(text[done..start]);
            done = text.IndexOf('\n', Math.Clamp(block.Span.End, start, text.Length)) is >= 0 and var end ? end + 1 : text.Length;
            var written = text[start..done];
            if (block is HeadingBlock heading)
                document.Heading(heading.Level, Markdown.ToPlainText(written, Pipeline), written);
            else
                document.Verbatim(written, isTable: true, startsSection: true);
        }
        document.Verbatim(text[done..]);
        return document.Build();
    }

    private static MarkdownDocument Parse(string text)
    {
        try
        {
            return Markdown.Parse(text, Pipeline);
        }
        catch (ArgumentException)   // how Markdig refuses deep nesting
        {
            throw Refusals.TooDeep();
        }
    }
}
