using Mesh.Documents.Extraction.Child;
using Mesh.Features.Audits;
using Mesh.Features.Images;
using Mesh.Inference.Images;
using Mesh.Workers;
using ServiceDefaults;

namespace Router.Api;

/// <summary>What the router's program can do. The <c>mesh</c> command does the same.</summary>
public static class RouterProgram
{
    /// <summary>The first argument of the child process that tries a tokenizer.</summary>
    public const string TrialCommand = TokenizerTrial.Command;

    /// <summary>The first argument of the child process that converts an image for another server.</summary>
    public const string ConvertCommand = ImageConverter.Command;

    /// <summary>The first argument of the child process that reads the text of documents.</summary>
    public const string ExtractCommand = ParserProgram.Command;

    public static Service Service => new(Add, RouterApi.MapRouterApi);

    /// <summary>The router of <c>mesh serve</c>, whose models run in child processes that listen on these ports.</summary>
    public static Service WithChildren(IReadOnlyList<int> ports) => new(builder =>
    {
        builder.AddChildren(ports);
        Add(builder);
    }, RouterApi.MapRouterApi);

    /// <returns>The exit code.</returns>
    public static int TryTokenizer(string file) => TokenizerTrial.Run(file);

    /// <returns>The exit code.</returns>
    public static int ConvertImage(string maxPixels) => int.TryParse(maxPixels, out var pixels) ? ConverterProgram.Run(pixels) : 1;

    /// <returns>The exit code.</returns>
    public static int ExtractText() => ParserProgram.Run();

    private static void Add(WebApplicationBuilder builder)
    {
        builder.AddExperts();
        builder.Services.AddAudits();
        builder.AddRouterApi();
    }
}
