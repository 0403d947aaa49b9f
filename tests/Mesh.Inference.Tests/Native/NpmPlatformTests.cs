using System.Text;
using Mesh.Inference.Gpus;
using Mesh.Inference.Native;
using Mesh.Testing;

namespace Mesh.Inference.Tests.Native;

/// <summary>npm's pinned builds for Windows and macOS, downloaded and read here.</summary>
[Trait("Suite", "Full")]
public sealed class NpmPlatformTests(NpmPlatformTests.Downloads downloads) : IClassFixture<NpmPlatformTests.Downloads>
{
    public static TheoryData<string> Packages => ["mac-arm64-metal", "mac-x64", "win-x64", "win-arm64"];

    [Theory, MemberData(nameof(Packages))]
    public async Task Every_function_is_exported_by_the_library_that_it_is_bound_to(string package)
    {
        var folder = await downloads.FolderOfAsync(package);
        foreach (var library in PlatformTests.Calls().Where(call => call.Library != LlamaLibrary.Mtmd).GroupBy(call => call.Library, call => call.Function))
            Assert.Empty(library.Except(NativeFile.Read(NativeFolder.FileIn(folder, library.Key)!).Exports));
        Assert.Single(Architectures.Exports, NativeFile.Read(NativeFolder.LibraryIn(folder)!).Exports.Contains);
    }

    /// <summary>Plug-ins come last.</summary>
    [Theory, MemberData(nameof(Packages))]
    public async Task Every_library_is_loaded_after_those_that_it_needs_and_every_plug_in_can_be_registered(string package)
    {
        var folder = await downloads.FolderOfAsync(package);
        List<string?> order = [.. new[] { LlamaLibrary.GgmlBase, LlamaLibrary.Ggml, LlamaLibrary.Name }.Select(name => NativeFolder.FileIn(folder, name))];
        foreach (var file in Directory.GetFiles(folder))
        {
            var library = NativeFile.Read(file);
            var before = order.Take(order.Contains(file) ? order.IndexOf(file) : 1).Select(Path.GetFileName);
            Assert.Empty(library.Needs.Where(need => need.Contains("ggml") || need.Contains("llama")).Select(Path.GetFileName).Except(before));
            Assert.True(order.Contains(file) || library.Exports.Contains("ggml_backend_init"), file);
        }
        Assert.True(LlamaBuild.ForCpu(folder).HasPlugins || NativeFolder.FileIn(folder, LlamaLibrary.GgmlCpu) is not null);
    }

    [Fact]
    public async Task Apple_silicon_has_Metal_with_its_shaders_inside()
    {
        var build = Assert.Single(LlamaBuild.ForGpus(await downloads.FolderOfAsync("mac-arm64-metal")));
        Assert.Equal(("metal", true), (build.Backend, build.HasPlugins));
        Assert.True(Holds(File.ReadAllBytes(build.GpuLibrary!), "__ggml_metallib"));
    }

    [Theory, MemberData(nameof(Packages))]
    public async Task A_build_is_the_newest_known_one_with_all_its_architectures(string package)
    {
        var folder = await downloads.FolderOfAsync(package);
        var layout = LlamaLayout.Known.Single(known => known.Origin == $"{NpmPackage.Scope} {NpmPackage.All.Single(pin => pin.Name == package).Version}");
        var llama = File.ReadAllBytes(NativeFolder.LibraryIn(folder)!);
        Assert.True(Holds(llama, layout.LlamaVersion!) && Holds(File.ReadAllBytes(NativeFolder.FileIn(folder, LlamaLibrary.GgmlBase)!), layout.GgmlVersion));
        Assert.Same(LlamaLayout.Known[0], layout);
        Assert.DoesNotContain(Architectures.Known, name => !Holds(llama, name));
    }

    private static bool Holds(byte[] file, string text) => file.AsSpan().IndexOf(Encoding.ASCII.GetBytes(text + '\0')) >= 0;

    public sealed class Downloads : IDisposable
    {
        private readonly TemporaryFolder _work = new();

        public void Dispose() => _work.Dispose();

        public async Task<string> FolderOfAsync(string package)
        {
            var folder = Path.Combine(_work.Path, package);
            if (Directory.Exists(folder))
                return folder;
            var registry = await NpmRegistry.FindAsync(null, _work.Path, TimeProvider.System, CancellationToken.None)
                ?? throw new IOException("No npm registry is known.");
            await NpmPackage.All.Single(pin => pin.Name == package).FetchAsync(registry, _work.Path, folder, null, TimeProvider.System, CancellationToken.None);
            return folder;
        }
    }
}
