using Mesh.Platform.Files;
using Mesh.Platform.Paths;

namespace Mesh.Inference.Gpus;

/// <summary>The downloaded builds of llama.cpp, a folder each. A folder appears whole or not at all, and the workers of a machine download it once.</summary>
/// <param name="platform">Such as <c>linux-x64</c>.</param>
internal sealed class LibraryCache(GpuSettings settings, string platform, TimeProvider time)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250), LongestWait = TimeSpan.FromHours(2);

    public Func<string?, string, TimeProvider, CancellationToken, Task<Uri?>> FindRegistry { get; init; } = NpmRegistry.FindAsync;

    public bool CanFetch(GpuBackend backend) => NpmPackage.Of(backend, platform).Length > 0;

    /// <returns>Null: it has not been downloaded.</returns>
    public string? Find(GpuBackend backend) => CanFetch(backend) && Directory.Exists(FolderOf(backend)) ? FolderOf(backend) : null;

    /// <summary>The last that an earlier version of the mesh downloaded, or null. It keeps the GPU working while a download fails.</summary>
    public string? FindEarlier(GpuBackend backend) => Directory.Exists(settings.CacheFolder)
        ? Directory.EnumerateDirectories(settings.CacheFolder, $"{platform}-{backend.Name}-*", new EnumerationOptions()).MaxBy(Directory.GetLastWriteTimeUtc)
        : null;

    /// <returns>The folder.</returns>
    /// <exception cref="IOException">It failed; the message says why.</exception>
    public async Task<string> FetchAsync(GpuBackend backend, IProgress<GpuDownload>? progress, CancellationToken cancellationToken)
    {
        try
        {
            var work = Path.Combine(Directory.CreateDirectory(settings.CacheFolder).FullName, $"{backend.Name}.partial");
            await using var turn = await TakeTurnAsync(backend, work, progress, cancellationToken);
            if (Find(backend) is { } found)
                return found;
            Clear(work);
            try
            {
                var libraries = Path.Combine(Directory.CreateDirectory(work).FullName, "libraries");
                if (await FindRegistry(settings.Registry, work, time, cancellationToken) is not { } registry)
                    return await FetchFromNuGetAsync(backend, work, libraries, progress, cancellationToken);
                foreach (var part in NpmPackage.Of(backend, platform))
                    await part.FetchAsync(registry, work, libraries, progress, time, cancellationToken);
                Directory.Move(libraries, FolderOf(backend));
                return FolderOf(backend);
            }
            finally
            {
                Clear(work);
            }
        }
        catch (Exception fault) when (fault is HttpRequestException or UnauthorizedAccessException)
        {
            throw new IOException(fault.Message, fault);
        }
    }

    private async Task<string> FetchFromNuGetAsync(GpuBackend backend, string work, string libraries, IProgress<GpuDownload>? progress, CancellationToken cancellationToken)
    {
        const string Lack = "No npm registry is known. Set npm_config_registry, or install npm.";
        var folder = Path.Combine(settings.CacheFolder, $"{platform}-{backend.Name}-nuget-{NuGetBuild.Version}");
        if (Directory.Exists(folder))
            return folder;
        var package = (Installation.IsArchive ? null : NuGetBuild.PackageOf(backend, platform)) ?? throw new IOException(Lack);
        progress?.Report(new(package, 0, 0));
        try
        {
            await NuGetBuild.DownloadAsync(backend, platform, work, libraries, time, cancellationToken);
        }
        catch (IOException fault)
        {
            throw new IOException($"{fault.Message} {Lack}", fault);
        }
        Directory.Move(libraries, folder);
        return folder;
    }

    /// <summary>While another process downloads, its progress is reported.</summary>
    private async Task<FileStream> TakeTurnAsync(GpuBackend backend, string work, IProgress<GpuDownload>? progress, CancellationToken cancellationToken)
    {
        var parts = NpmPackage.Of(backend, platform);
        for (var start = time.GetTimestamp(); time.GetElapsedTime(start) < LongestWait; await Task.Delay(Poll, time, cancellationToken))
        {
            if (FileLock.TryTake(Path.ChangeExtension(work, "lock")) is { } turn)
                return turn;
            progress?.Report(new(parts[0].Name, parts.Select(part => new FileInfo(Path.Combine(work, part.Archive))).Sum(file => file.Exists ? file.Length : 0), 0));
        }
        throw new IOException($"Another process has been downloading it for {LongestWait.TotalHours} hours.");
    }

    private string FolderOf(GpuBackend backend) => Path.Combine(settings.CacheFolder, $"{platform}-{backend.Name}-npm-{NpmPackage.Of(backend, platform)[0].Version}");

    private static void Clear(string folder)
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
    }
}
