using System.Collections.Frozen;
using System.Security.Cryptography;
using System.Text;
using Mesh.Accounts.Keys;
using Mesh.Pages;
using Microsoft.Net.Http.Headers;
using Router.Api.Http;
using Router.Api.Http.Security;
using ServiceDefaults;

namespace Router.Api.Console;

/// <summary>The console at <c>/</c>: one page, its styles and its scripts, those of npm included, carried in the assembly. They are modules as they ship, so nothing is bundled.</summary>
internal static class ConsoleEndpoints
{
    private const string Prefix = "Console/", Page = "index.html";

    private static readonly FrozenDictionary<string, ConsoleAsset> Assets = typeof(ConsoleAsset).Assembly.GetManifestResourceNames()
        .Where(n => n.StartsWith(Prefix, StringComparison.Ordinal)).Select(n => KeyValuePair.Create(NameOf(n), ConsoleAsset.Embedded(n)))
        .Append(new(SettingsModule.Name, ConsoleAsset.Of(SettingsModule.Name, SettingsModule.Write())))
        .Append(new(ShortNamesModule.Name, ConsoleAsset.Of(ShortNamesModule.Name, ShortNamesModule.Write()))).ToFrozenDictionary();

    private static readonly string Html = Assets[Page].ReadText();

    private static readonly ConsoleAsset DoorPage = PageWith("data-door"), KeyPage = PageWith("data-sign-in=\"key\""),
        CompanyPage = PageWith("data-sign-in=\"company\"");
    private static readonly string Policy =
        $"default-src 'none'; script-src 'self' '{HashOfInlineScript()}'; style-src 'self'; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; "
        + "font-src 'self'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types console";   // page/trusted.js

    public static void MapConsole(this IEndpointRouteBuilder app)
    {
        app.MapGet("/", (HttpContext context) => SendRoot(context)).ExcludeFromDescription();
        app.MapGet("/console/{**file}", (HttpContext context, string? file) => SendFile(context, file ?? "")).ExcludeFromDescription();
    }

    /// <summary>Its name at <c>/console/</c>: what was built on Windows has the separators of there.</summary>
    internal static string NameOf(string resource) => resource[Prefix.Length..].Replace('\\', '/');

    /// <summary>
    /// Ollama's clients test their connection here, and many compare the whole body. Only browsers ask for HTML by name. A proxy names its prefix only for the
    /// console's links, so behind one this stays the page.
    /// </summary>
    private static IResult SendRoot(HttpContext context)
    {
        context.Response.Headers.Append(HeaderNames.Vary, HeaderNames.Accept);
        context.Response.Headers.Append(HeaderNames.Vary, ReverseProxy.PrefixHeader);
        var isBrowser = context.Request.GetTypedHeaders().Accept.Any(type => type.MediaType.Equals("text/html", StringComparison.OrdinalIgnoreCase) && type.Quality != 0)
            && !IsJavasDefault(context.Request.Headers.Accept.ToString());
        return isBrowser || context.Request.PathBase.HasValue ? SendPage(context) : Results.Text("Ollama is running", "text/plain; charset=utf-8");

        // Java's HttpURLConnection asks for HTML unless it is told otherwise.
        static bool IsJavasDefault(string accept) => accept.StartsWith("text/html, image/gif, image/jpeg", StringComparison.Ordinal);
    }

    /// <summary>Its links are relative. Where a proxy names its prefix they begin with that, and so they are right before the page has added a missing last slash.</summary>
    private static IResult SendPage(HttpContext context)
    {
        if (DoorRequests.MachineOf(context) is not null)
            return Send(context, DoorPage);
        var page = context.RequestServices.GetService<ICompanySignIn>() is { HasConsole: true } ? CompanyPage
            : context.RequestServices.GetRequiredService<ApiKeys>().Required || NetworkListener.Accepted(context) || context.Request.IsForwarded() ? KeyPage
            : Assets[Page];
        var prefix = context.Request.PathBase;
        return Send(context, prefix.HasValue ? PageOf(page.ReadText().Replace("=\"./", $"=\"{prefix.ToUriComponent()}/")) : page);
    }

    private static ConsoleAsset PageWith(string attribute) => PageOf(Html.Replace("<body>", $"<body {attribute}>"));

    private static ConsoleAsset PageOf(string html) => ConsoleAsset.Of(Page, Encoding.UTF8.GetBytes(html));

    private static IResult SendFile(HttpContext context, string name) =>
        name == Page ? Results.Redirect("../")   // its relative links would miss from here
        : Assets.TryGetValue(name, out var asset) ? Send(context, asset)
        : Results.StatusCode(StatusCodes.Status404NotFound);

    private static string HashOfInlineScript() =>
        "sha256-" + Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(Html.Split("<script>")[1].Split("</script>")[0])));

    private static IResult Send(HttpContext context, ConsoleAsset asset)
    {
        var headers = context.Response.Headers;
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers.CacheControl = "no-cache";   // asked for again each time, answered by its tag
        return Results.Stream(asset.Open(), asset.Type, entityTag: asset.Tag);
    }
}
