using System.Collections.Concurrent;
using System.IO.Compression;
using System.Net;
using Mesh.Inference.Gpus;
using Mesh.Inference.Native;
using Mesh.Inference.Tests.Native;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.Inference.Tests.Gpus;

public sealed class LibraryCacheTests : IProgress<GpuDownload>, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly HttpListener _registry = new();
    private readonly ConcurrentQueue<GpuDownload> _progress = [];

    void IProgress<GpuDownload>.Report(GpuDownload value) => _progress.Enqueue(value);

    public void Dispose()
    {
        _registry.Close();
        _folder.Dispose();
    }

    [Theory, InlineData("linux-x64", 1, 2, 1), InlineData("win-x64", 1, 2, 1), InlineData("linux-arm64", 0, 0, 0)]
    public void Every_package_is_pinned_to_a_build_that_is_bound(string platform, int cuda13, int cuda12, int vulkan)
    {
        var packages = GpuBackend.All.Select(backend => NpmPackage.Of(backend, platform)).ToArray();

        Assert.Equal([cuda13, cuda12, vulkan], packages.Select(parts => parts.Length));
        Assert.All(NpmPackage.All, part => Assert.Contains(LlamaLayout.Known, layout => layout.Origin == $"@node-llama-cpp {part.Version}"));
    }

    [Fact]
    public async Task A_download_with_another_hash_is_refused_and_leaves_nothing()
    {
        var cache = Cache("linux-x64", Serve(HttpStatusCode.OK));

        var fault = await Assert.ThrowsAsync<IOException>(() => cache.FetchAsync(GpuBackend.Vulkan, this, CancellationToken.None));

        Assert.Contains("SHA-512", fault.Message);
        Assert.Null(cache.Find(GpuBackend.Vulkan));
        Assert.Empty(Directory.GetDirectories(Path.Combine(_folder.Path, "cache")));
    }

    [Fact]
    public async Task A_password_in_the_address_of_the_registry_is_not_told()
    {
        var cache = Cache("linux-x64", $"http://user:secret@127.0.0.1:{Ports.Free(1)[0]}/");

        Assert.DoesNotContain("secret", (await Assert.ThrowsAsync<IOException>(() => cache.FetchAsync(GpuBackend.Vulkan, this, CancellationToken.None))).Message);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_registry_that_wants_a_login_is_named_as_the_cause()
    {
        var cache = Cache("linux-x64", Serve(HttpStatusCode.Unauthorized));

        Assert.Contains("status 401. Log in", (await Assert.ThrowsAsync<IOException>(() => cache.FetchAsync(GpuBackend.Vulkan, this, CancellationToken.None))).Message);
    }

    [Fact]
    public void The_download_of_an_earlier_version_is_only_a_fallback()
    {
        var cache = Cache("linux-x64", null);
        Assert.Null(cache.FindEarlier(GpuBackend.Vulkan));
        var earlier = Directory.CreateDirectory(Path.Combine(_folder.Path, "cache", "linux-x64-vulkan-nuget-0.30.0")).FullName;

        Assert.Equal((null, earlier, null), (cache.Find(GpuBackend.Vulkan), cache.FindEarlier(GpuBackend.Vulkan), cache.FindEarlier(GpuBackend.Cuda12)));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Where_no_npm_registry_is_known_the_libraries_come_from_nuget()
    {
        File.WriteAllText(
            Path.Combine(_folder.Path, "nuget.config"),
            """<configuration><packageSources><clear /><add key="own" value="." /></packageSources></configuration>""");
        Pack("LLamaSharp.Backend.Vulkan.Windows", "vulkan/ggml-vulkan.dll", "vulkan/llama.dll");
        Pack("LLamaSharp.Backend.Cpu", "avx2/ggml-cpu.dll", "avx2/llama.dll");

        var cache = new LibraryCache(new() { Mode = GpuSettings.Auto, Probe = "", CacheFolder = Path.Combine(_folder.Path, "cache") }, "win-x64", TimeProvider.System)
        {
            FindRegistry = (_, _, _, _) => Task.FromResult<Uri?>(null),
        };

        var folder = await cache.FetchAsync(GpuBackend.Vulkan, this, CancellationToken.None);

        Assert.Equal(["avx2/ggml-cpu.dll", "vulkan/ggml-vulkan.dll", "vulkan/llama.dll"], Directory.GetFiles(folder).Order().Select(File.ReadAllText));
    }

    /// <summary>From npm's own registry.</summary>
    [Fact, Trait("Suite", "Full")]
    public async Task Two_workers_download_once_and_the_libraries_for_windows_export_what_is_called()
    {
        var folders = await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => Cache("win-x64", null).FetchAsync(GpuBackend.Vulkan, this, CancellationToken.None)));

        var folder = Assert.Single(folders.Distinct());
        Assert.Single(_progress, step => step.Total > 0 && step.Done == step.Total);
        Assert.True(GpuBackend.Vulkan.BuildIn(folder, new(GpuDriver.Vulkan, new(), []))!.HasPlugins);
        foreach (var library in PlatformTests.Calls().Where(call => call.Library != LlamaLibrary.Mtmd).GroupBy(call => call.Library, call => call.Function))
            Assert.Empty(library.Except(NativeFile.Read(NativeFolder.FileIn(folder, library.Key)!).Exports));
    }

    private LibraryCache Cache(string platform, string? registry) =>
        new(new() { Mode = GpuSettings.Auto, Probe = "", CacheFolder = Path.Combine(_folder.Path, "cache"), Registry = registry }, platform, TimeProvider.System);

    /// <summary>Answers every request with three bytes.</summary>
    private string Serve(HttpStatusCode status)
    {
        var address = $"http://127.0.0.1:{Ports.Free(1)[0]}/";
        _registry.Prefixes.Add(address);
        _registry.Start();
        _ = Task.Run(async () =>
        {
            while (_registry.IsListening)
            {
                var response = (await _registry.GetContextAsync()).Response;
                response.StatusCode = (int)status;
                response.Close([1, 2, 3], willBlock: true);
            }
        });
        return address;
    }

    /// <summary>Each file holds its own name.</summary>
    private void Pack(string id, params string[] files)
    {
        using var zip = ZipFile.Open(Path.Combine(_folder.Path, $"{id}.{NuGetBuild.Version}.nupkg"), ZipArchiveMode.Create);
        Add($"{id}.nuspec", $"<package><metadata><id>{id}</id><version>{NuGetBuild.Version}</version><authors>test</authors><description>test</description></metadata></package>");
        foreach (var file in files)
            Add($"LLamaSharpRuntimes/win-x64/native/{file}", file);

        void Add(string name, string text)
        {
            using var writer = new StreamWriter(zip.CreateEntry(name).Open());
            writer.Write(text);
        }
    }
}
