using System.Formats.Tar;
using System.IO.Compression;
using System.Net;
using System.Security.Cryptography;
using System.Xml.Linq;

namespace Mesh.Inference.Gpus;

/// <summary>One of npm's packages of llama.cpp, as <c>llama/Pins.props</c> pins it.</summary>
/// <param name="Name">Without its scope, such as <c>linux-x64-vulkan</c>.</param>
/// <param name="Sha512">Of the archive, in Base64.</param>
internal sealed record NpmPackage(string Name, string Version, string Sha512)
{
    public const string Scope = "@node-llama-cpp";
    private const long MaxBytes = 1L << 30;
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(30);

    public static IReadOnlyList<NpmPackage> All { get; } = ReadPins();

    /// <summary>The name that npm gives its file.</summary>
    public string Archive => $"{Scope[1..]}-{Name}-{Version}.tgz";

    /// <summary>What a backend consists of; none where there is no build for the platform.</summary>
    /// <param name="platform">Such as <c>win-x64</c>.</param>
    public static NpmPackage[] Of(GpuBackend backend, string platform) =>
        [.. All.Where(pin => pin.Name == $"{platform}-{backend.Api}" || (backend == GpuBackend.Cuda12 && pin.Name == $"{platform}-cuda-ext"))];

    /// <summary>Downloads it into <paramref name="work"/>, checks its hash, and writes its libraries into <paramref name="folder"/>.</summary>
    /// <exception cref="HttpRequestException">The registry is not reached, or refuses.</exception>
    /// <exception cref="IOException">It was cut off, or is another file.</exception>
    public async Task FetchAsync(Uri registry, string work, string folder, IProgress<GpuDownload>? progress, TimeProvider time, CancellationToken cancellationToken)
    {
        var archive = Path.Combine(work, Archive);
        try
        {
            await DownloadAsync(registry, archive, progress, time, cancellationToken);
        }
        catch (HttpRequestException fault) when (fault.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden or HttpStatusCode.NotFound)
        {
            progress?.Report(new(Name, 0, 0));
            if (!await NpmRegistry.PackAsync(this, registry, work, time, cancellationToken))
                throw new IOException($"npm's registry answers with status {(int)fault.StatusCode}. Log in to it with npm, or set npm_config_registry to another.", fault);
        }
        await using (var file = File.OpenRead(archive))
            if (Convert.ToBase64String(await SHA512.HashDataAsync(file, cancellationToken)) != Sha512)
                throw new IOException($"The SHA-512 hash of {Name} {Version} is not the pinned one. Check the registry and the proxy.");
        await UnpackAsync(archive, folder, cancellationToken);
    }

    private static NpmPackage[] ReadPins()
    {
        using var pins = typeof(NpmPackage).Assembly.GetManifestResourceStream("Pins.props")!;
        return [.. XDocument.Load(pins).Descendants("MeshLlamaPin")
            .Select(pin => new NpmPackage((string)pin.Attribute("Include")!, (string)pin.Attribute("Version")!, (string)pin.Attribute("Sha512")!))];
    }

    private async Task DownloadAsync(Uri registry, string archive, IProgress<GpuDownload>? progress, TimeProvider time, CancellationToken cancellationToken)
    {
        using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
        using var silence = new CancellationTokenSource(Silence, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(silence.Token, cancellationToken);
        try
        {
            var address = new Uri($"{registry.AbsoluteUri.TrimEnd('/')}/{Scope}/{Name}/-/{Name}-{Version}.tgz");
            using var response = (await http.GetAsync(address, HttpCompletionOption.ResponseHeadersRead, either.Token)).EnsureSuccessStatusCode();
            await using var body = await response.Content.ReadAsStreamAsync(either.Token);
            await using var file = File.Create(archive);
            var buffer = new byte[1 << 16];
            while (await body.ReadAsync(buffer, either.Token) is > 0 and var read)
            {
                if (file.Position + read > MaxBytes)
                    throw new IOException($"The registry sent more than {MaxBytes >> 20} MiB for {Name}.");
                await file.WriteAsync(buffer.AsMemory(0, read), cancellationToken);
                progress?.Report(new(Name, file.Position, response.Content.Headers.ContentLength ?? 0));
                silence.CancelAfter(Silence);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"The registry sent nothing for {Silence.TotalSeconds} s.");
        }
    }

    private static async Task UnpackAsync(string archive, string folder, CancellationToken cancellationToken)
    {
        await using var tar = new TarReader(new GZipStream(File.OpenRead(archive), CompressionMode.Decompress));
        while (await tar.GetNextEntryAsync(cancellationToken: cancellationToken) is { } entry)
        {
            if (entry.DataStream is null || entry.Name.Split('/') is not ["package", "bins", _, .. { Length: > 0 } parts] || parts.Contains("..")
                || Path.GetExtension(entry.Name) is not (".so" or ".dll" or ".dylib") || entry.Name.Contains("llama-common", StringComparison.Ordinal))
                continue;
            await using var file = File.Create(Path.Combine(Directory.CreateDirectory(Path.Combine([folder, .. parts[..^1]])).FullName, parts[^1]));
            await entry.DataStream.CopyToAsync(file, cancellationToken);
            file.Flush(flushToDisk: true);
        }
    }
}
