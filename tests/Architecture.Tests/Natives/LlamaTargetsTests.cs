using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Architecture.Tests.Natives;

/// <summary>Which llama.cpp libraries a build brings. npm and its packages are real; LLamaSharp's CUDA packages are empty files, laid out as in its nuspecs.</summary>
[Trait("Suite", "Full")]
public sealed class LlamaTargetsTests : IDisposable
{
    private const string Cpu = "LLamaSharp.Backend.Cpu", Cuda = "LLamaSharp.Backend.Cuda12";
    private const string Linux = "LLamaSharpRuntimes/linux-x64/native", Windows = "LLamaSharpRuntimes/win-x64/native";
    private readonly StubCheckout _checkout = new();
    private int _downloads;

    /// <summary>With a cache of its own, so that no other build finds the empty packages.</summary>
    private string[] FromFeed => ["-p:MeshGpu=cuda12", $"-p:RestoreSources={_checkout.Root}/feed", $"-p:RestorePackagesPath={_checkout.Root}/packages"];

    public void Dispose() => _checkout.Dispose();

    [Theory]
    [InlineData("", "linux-x64", "libggml-cpu-haswell.so"), InlineData("off", "win-x64", "ggml-cpu-haswell.dll"), InlineData("metal", "osx-arm64", "libggml-metal.so")]
    [InlineData("vulkan", "win-x64", "ggml-vulkan.dll"), InlineData("cuda13", "win-x64", "fallback/ggml-cuda.dll"), InlineData("cuda", "linux-x64", "fallback/libggml-cuda.so")]
    public async Task MeshGpu_chooses_the_libraries_and_is_told_to_the_program(string gpu, string platform, string library)
    {
        var files = await _checkout.PublishAsync("-r", platform, $"-p:MeshGpu={gpu}");
        Assert.Contains(library, files);
        Assert.All(files, file => Assert.Matches(@"(^|/)(lib)?(ggml|llama\.)[^/]*(so|dll|dylib)$", file));
        var attributes = Path.Combine(_checkout.Root, "libs/Mesh.Inference/obj/Release/net11.0", platform, "Mesh.Inference.AssemblyInfo.cs");
        Assert.Contains($"(\"MeshGpu\", \"{gpu}\")", await File.ReadAllTextAsync(attributes));
    }

    [Theory]
    [InlineData("MeshGpu is 'rocm'; give auto,", "-p:MeshGpu=rocm")]
    [InlineData("MeshGpu=metal needs osx-arm64", "-p:MeshGpu=metal", "-r", "linux-x64")]
    [InlineData("MeshGpu=cuda needs linux-x64 or win-x64", "-p:MeshGpu=cuda", "-r", "osx-arm64")]
    [InlineData("MeshGpu=vulkan comes from npm", "-p:MeshGpu=vulkan", "-p:MeshNatives=nuget", "-r", "linux-x64")]
    [InlineData("No llama.cpp libraries for linux-arm were found (NuGet", "-r", "linux-arm")]
    [InlineData("were found (MESH_LLAMA_DIR", "-p:MESH_LLAMA_DIR=deploy")]
    [InlineData("were found (MESH_LLAMA_DIR", "-p:MESH_LLAMA_DIR=nowhere")]
    public async Task A_build_that_cannot_bring_what_is_asked_fails_with_one_error(string error, params string[] options) =>
        Assert.Contains(error, await _checkout.FailAsync(options));

    [Fact]
    public async Task Without_npm_the_build_downloads_the_same_libraries_from_a_named_registry()
    {
        using var npm = Process.Start(new ProcessStartInfo("npm", "config get registry") { RedirectStandardOutput = true })!;
        _checkout.Variables["npm_config_registry"] = (await npm.StandardOutput.ReadToEndAsync()).Trim();
        _checkout.HideNpm();
        Assert.Contains("libggml-metal.so", await _checkout.PublishAsync("-r", "osx-arm64"));
    }

    [Fact]
    public async Task Without_npm_and_a_registry_the_build_takes_nuget_and_says_what_to_set()
    {
        _checkout.HideNpm();
        _checkout.Variables["npm_config_registry"] = _checkout.Variables["NPM_CONFIG_REGISTRY"] = null;
        _checkout.Variables["USERPROFILE"] = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():N}");

        Assert.Contains("Set npm_config_registry", await _checkout.SucceedAsync("-o", "published", "-r", "win-x64", "-v:n"));
        Assert.Contains("avx2/llama.dll", _checkout.FilesIn("published/llama"));
    }

    [Fact]
    public async Task A_download_with_another_hash_from_the_registry_of_the_npmrc_ends_in_NuGets_libraries()
    {
        using var registry = StartWrongRegistry();

        var said = await _checkout.SucceedAsync("-o", "published", "-r", "win-x64", "-v:n");

        Assert.Contains("is not the pinned one", said);
        Assert.DoesNotContain("secret", said);
        Assert.Contains("avx2/llama.dll", _checkout.FilesIn("published/llama"));
        Assert.Contains("its download failed", await _checkout.FailAsync("-r", "win-x64", "-p:MeshNatives=npm"));
    }

    [Fact]
    public async Task A_publish_that_builds_the_library_with_and_without_a_platform_downloads_once()
    {
        using var registry = StartWrongRegistry();
        const string Inference = """<ProjectReference Include="../libs/Mesh.Inference/Mesh.Inference.csproj" />""";
        _checkout.Write("Portable/Portable.csproj", $"""<Project Sdk="Microsoft.NET.Sdk"><ItemGroup>{Inference}</ItemGroup></Project>""");
        _checkout.Write("Expert.Worker/Expert.Worker.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><OutputType>Exe</OutputType></PropertyGroup>
              <ItemGroup>{Inference}<ProjectReference Include="../Portable/Portable.csproj" /></ItemGroup>
            </Project>
            """);

        await _checkout.SucceedAsync("-o", "published", "-r", RuntimeInformation.RuntimeIdentifier, "--self-contained", "-p:UseAppHost=true");

        Assert.Equal(1, _downloads);
    }

    [Fact]
    public async Task A_folder_of_ones_own_is_found_from_where_the_command_is_typed()
    {
        _checkout.Write("own/libllama.so.0", "");
        Assert.Equal(["libllama.so.0"], await _checkout.PublishAsync("-p:MESH_LLAMA_DIR=own/", "-p:MeshGpu=cuda", "-r", "linux-arm64"));
    }

    [Fact]
    public async Task Cuda12_comes_from_the_package_of_the_platform_with_the_kernels_of_the_CPU_package()
    {
        string[] linux = ["libggml-base.so", "libggml-cuda.so", "libggml.so", "libllama.so"], windows = ["ggml-base.dll", "ggml-cuda.dll", "ggml.dll", "llama.dll"];
        PackCuda12([.. linux, "libmtmd.so"], windows);
        Assert.Equal(WithCpu(linux, "libggml-cpu.so", "libllama.so"), await _checkout.PublishAsync(["-r", "linux-x64", .. FromFeed]));
        Directory.Delete(Path.Combine(_checkout.Root, "published"), recursive: true);
        Assert.Equal(WithCpu(windows, "ggml-cpu.dll", "llama.dll"), await _checkout.PublishAsync(["-r", "win-x64", .. FromFeed]));

        static IEnumerable<string> WithCpu(string[] cuda, string kernels, string llama) => cuda.Concat([kernels, $"cpu/{kernels}", $"cpu/{llama}"]).Order(StringComparer.Ordinal);
    }

    [Fact]
    public async Task A_Cuda12_package_without_its_library_fails_the_build()
    {
        PackCuda12(["libllama.so"], ["llama.dll"]);
        Assert.Contains($"{Cuda}.Linux has no CUDA library", await _checkout.FailAsync(["-r", "linux-x64", .. FromFeed]));
    }

    /// <summary>The build downloads from it, and gets three bytes for every package.</summary>
    private TcpListener StartWrongRegistry()
    {
        var registry = new TcpListener(IPAddress.Loopback, 0);
        registry.Start();
        _ = Task.Run(async () =>
        {
            while (true)
            {
                using var client = await registry.AcceptTcpClientAsync();
                using var request = new StreamReader(client.GetStream());
                while (await request.ReadLineAsync() is { Length: > 0 })
                    continue;
                Interlocked.Increment(ref _downloads);
                await client.GetStream().WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 3\r\nConnection: close\r\n\r\nabc"u8.ToArray());
            }
        });
        _checkout.HideNpm();
        _checkout.Variables["npm_config_registry"] = _checkout.Variables["NPM_CONFIG_REGISTRY"] = null;
        _checkout.Write(".npmrc", $"; registry=none\nfund=false\nregistry = http://user:secret@{registry.LocalEndpoint}/\n");
        return registry;
    }

    private void PackCuda12(string[] linux, string[] windows)
    {
        _checkout.Pack(Cpu, [], $"{Linux}/avx2/libggml-cpu.so", $"{Linux}/avx2/libllama.so", $"{Windows}/avx2/ggml-cpu.dll", $"{Windows}/avx2/llama.dll");
        _checkout.Pack(Cuda, [$"{Cuda}.Linux", $"{Cuda}.Windows"], "icon512.png");
        _checkout.Pack($"{Cuda}.Linux", [Cpu], [.. linux.Select(file => $"{Linux}/cuda12/{file}")]);
        _checkout.Pack($"{Cuda}.Windows", [Cpu], [.. windows.Select(file => $"{Windows}/cuda12/{file}")]);
    }
}
