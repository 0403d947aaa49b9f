using System.Text.RegularExpressions;
using Markdig;
using Markdig.Extensions.AutoIdentifiers;
using Markdig.Extensions.Tables;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace Mesh.Testing.Manual;

/// <summary>A command on a page.</summary>
/// <param name="Output">What the page shows below it, with "..." for any text. Null in a block of the language <c>sh</c>, which shows none.</param>
public sealed record Example(string Command, string? Output);

/// <summary>A Markdown file of the checkout, read as GitHub does.</summary>
public sealed partial class Page
{
    private static readonly MarkdownPipeline GitHub = new MarkdownPipelineBuilder().UsePipeTables().UseAutoIdentifiers(AutoIdentifierOptions.GitHub).Build();
    private readonly MarkdownDocument _document;

    private Page(string file)
    {
        Name = Path.GetRelativePath(Checkout.Root, file).Replace('\\', '/');
        Text = File.ReadAllText(file).ReplaceLineEndings("\n");
        _document = Markdown.Parse(Text, GitHub);
    }

    public static IReadOnlyList<Page> All { get; } = [.. Find(Checkout.Root).Order(StringComparer.Ordinal).Select(file => new Page(file))];

    /// <summary>The path from the root of the checkout, with '/'.</summary>
    public string Name { get; }

    public string Text { get; }

    /// <summary>The targets of links and pictures.</summary>
    public IEnumerable<string> Links => _document.Descendants<LinkInline>().Select(link => link.Url ?? "");

    public IEnumerable<string?> HeadingIds => _document.Descendants<HeadingBlock>().Select(heading => heading.GetAttributes().Id);

    /// <summary>The text without code and link targets.</summary>
    public string Prose => string.Join(' ', _document.Descendants<LiteralInline>().Select(literal => literal.Content.ToString()));

    public IEnumerable<string> InlineCode => _document.Descendants<CodeInline>().Select(code => code.Content);

    /// <summary>Each line of a <c>sh</c> block, and each line of a <c>console</c> block that begins with "$ ". An indented line continues the command before it.</summary>
    public IEnumerable<Example> Examples => _document.Descendants<FencedCodeBlock>().SelectMany(block => block.Info switch
    {
        "sh" => Command().Matches(block.Lines.ToString()).Select(match => new Example(match.Value, null)),
        "console" => Transcript().Matches(block.Lines.ToString()).Select(match => new Example(match.Groups["command"].Value, match.Groups["output"].Value.Trim())),
        _ => [],
    });

    /// <summary>The targets of the links in the first table after a heading.</summary>
    public IEnumerable<string> LinksInTableUnder(string heading) => _document
        .SkipWhile(block => block is not HeadingBlock { Inline.FirstChild: LiteralInline title } || title.Content.ToString() != heading)
        .OfType<Table>().First().Descendants<LinkInline>().Select(link => link.Url ?? "");

    public static Page Named(string name) => All.Single(page => page.Name == name);

    private static IEnumerable<string> Find(string folder) => Directory.EnumerateFiles(folder, "*.md").Concat(Directory.EnumerateDirectories(folder)
        .Where(inner => Path.GetFileName(inner) is not (['.', ..] or "bin" or "obj" or "artifacts" or "node_modules" or "TestResults"))
        .SelectMany(Find));

    [GeneratedRegex(@"^[^\s#].*(\n +.*)*", RegexOptions.Multiline)]
    private static partial Regex Command();

    [GeneratedRegex(@"^\$ (?<command>.*(\n {4}.*)*)(?<output>(\n(?!\$ ).*)*)", RegexOptions.Multiline)]
    private static partial Regex Transcript();
}
