using System.Security.Cryptography;
using Microsoft.Net.Http.Headers;

namespace Mesh.Pages;

/// <summary>A file of the console. An embedded one is read only when it is asked for, and no copy of it is kept.</summary>
public sealed class ConsoleAsset(string name, Func<Stream> open)
{
    private EntityTagHeaderValue? _tag;

    public EntityTagHeaderValue Tag => _tag ??= Hash();

    public string Type => Path.GetExtension(name) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".js" or ".mjs" => "text/javascript; charset=utf-8",
        ".woff2" => "font/woff2",
        _ => "application/octet-stream",
    };

    public static ConsoleAsset Of(string name, byte[] content) => new(name, () => new MemoryStream(content, writable: false));

    public static ConsoleAsset Embedded(string name) => new(name, () => typeof(ConsoleAsset).Assembly.GetManifestResourceStream(name)!);

    public Stream Open() => open();

    public string ReadText()
    {
        using var reader = new StreamReader(open());
        return reader.ReadToEnd();
    }

    private EntityTagHeaderValue Hash()
    {
        using var content = open();
        return new($"\"{Convert.ToHexStringLower(SHA256.HashData(content))[..16]}\"");
    }
}
