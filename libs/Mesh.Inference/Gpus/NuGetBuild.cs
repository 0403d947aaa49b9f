using System.Diagnostics;
using Mesh.Platform.Processes;

namespace Mesh.Inference.Gpus;

/// <summary>LLamaSharp's builds for GPUs, for a machine that knows no npm registry. The .NET SDK downloads them from the user's own feeds and checks their signatures.</summary>
internal static class NuGetBuild
{
    /// <summary>That of <see cref="Native.LlamaLayout.Ggml018"/>.</summary>
    public const string Version = "0.30.0";

    private const string Cpu = "LLamaSharp.Backend.Cpu";
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(30);

    /// <returns>Null where there is none.</returns>
    public static string? PackageOf(GpuBackend backend, string platform) =>
        (backend == GpuBackend.Cuda12 ? "Cuda12" : backend == GpuBackend.Vulkan ? "Vulkan" : null, platform switch { "linux-x64" => "Linux", "win-x64" => "Windows", _ => null })
        is ({ } kind, { } system) ? $"LLamaSharp.Backend.{kind}.{system}" : null;

    /// <summary>Puts the backend's libraries into <paramref name="folder"/>, with the CPU kernels that its package lacks.</summary>
    /// <param name="work">An empty folder.</param>
    /// <exception cref="IOException">It failed; the message says why.</exception>
    public static async Task DownloadAsync(GpuBackend backend, string platform, string work, string folder, TimeProvider time, CancellationToken cancellationToken)
    {
        var (package, project, packages) = (PackageOf(backend, platform)!, Path.Combine(work, "download.csproj"), Path.Combine(work, "packages"));
        await File.WriteAllTextAsync(project, $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net11.0</TargetFramework><NuGetAudit>false</NuGetAudit></PropertyGroup>
              <ItemGroup><PackageDownload Include="{package};{Cpu}" Version="[{Version}]" /></ItemGroup>
            </Project>
            """, cancellationToken);
        string[] alone = ["-p:ImportDirectoryBuildProps=false", "-p:ImportDirectoryBuildTargets=false", "-p:ImportDirectoryPackagesProps=false", "--disable-build-servers"];
        var start = new ProcessStartInfo(ChildRun.Dotnet, ["restore", project, "--packages", packages, .. alone]) { WorkingDirectory = work };
        var restore = await ChildRun.RunAsync(start, Deadline, time, cancellationToken);
        // Only the code is told: a feed's address may hold a password.
        if (restore.ExitCode != 0)
            throw new IOException($"`dotnet restore` of {package} failed ({restore.Output.Split([' ', ':']).FirstOrDefault(IsCode) ?? "is the .NET SDK installed?"}).");
        var files = Directory.EnumerateFiles(Native(package, backend.Name)).Concat(Directory.EnumerateFiles(Native(Cpu, "avx2"), "*ggml-cpu.*"));
        foreach (var file in files.ToArray())
            File.Move(file, Path.Combine(Directory.CreateDirectory(folder).FullName, Path.GetFileName(file)), overwrite: true);

        string Native(string of, string kind) => Path.Combine(packages, of.ToLowerInvariant(), Version, "LLamaSharpRuntimes", platform, "native", kind);

        static bool IsCode(string word) => word is ['N', 'U', >= '0' and <= '9', _, _, _];
    }
}
