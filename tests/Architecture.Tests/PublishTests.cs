using System.Buffers.Binary;
using System.Diagnostics;

namespace Architecture.Tests;

/// <summary>A program that is published for another system takes that one's libraries with it, not those of the machine that builds it.</summary>
[Trait("Suite", "Full")]
public sealed class PublishTests(PublishTests.Artifacts artifacts) : IClassFixture<PublishTests.Artifacts>
{
    private const int X64 = 0x8664, Arm64 = 0xAA64;   // as Windows numbers processors
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    [Theory]
    [InlineData("win-x64", X64, ".dll"), InlineData("osx-arm64", Arm64, ".dylib"), InlineData("linux-arm64", Arm64, ".so")]
    public async Task It_has_the_libraries_of_its_system(string system, int processor, string extension)
    {
        var files = await PublishAsync("Router.Api", system);
        // No code of the router needs them, so only a setting or a vote would show that they are missing.
        Assert.Empty(((string[])["Mesh.Experiments.dll", "Mesh.Swarm.dll", "Mesh.Swarm.Dapr.dll"]).Except(files.Select(Path.GetFileName)));
        foreach (var library in (string[])["llama", "ggml-base", "mtmd", "libSkiaSharp", "sodium"])
        {
            var found = files.Where(file => Path.GetFileName(file) is var name && (name.StartsWith(library, StringComparison.Ordinal) || name.StartsWith("lib" + library, StringComparison.Ordinal))).ToArray();
            Assert.True(found.Length > 0, $"{library} is missing for {system}.");
            Assert.All(found, file => Assert.Equal((extension, processor), (Path.GetExtension(file), ProcessorOf(file))));
        }
    }

    private async Task<string[]> PublishAsync(string project, string system)
    {
        var output = Path.Combine(artifacts.Folder, "publish", system, Path.GetFileName(project));
        using var limit = new CancellationTokenSource(Limit);
        string[] options = ["-r", system, "--no-self-contained", "--artifacts-path", artifacts.Folder, "-o", output, "-nodeReuse:false", "-p:RunAnalyzers=false"];
        using var dotnet = Process.Start(new ProcessStartInfo("dotnet", ["publish", Path.Combine(Repository.Root, project), .. options])
        {
            RedirectStandardOutput = true,
        })!;
        var said = await dotnet.StandardOutput.ReadToEndAsync(limit.Token);
        await dotnet.WaitForExitAsync(limit.Token);
        Assert.True(dotnet.ExitCode == 0, said);
        return Directory.GetFiles(output, "*", SearchOption.AllDirectories);
    }

    /// <summary>By the head of a PE, Mach-O or ELF file.</summary>
    private static int ProcessorOf(string file)
    {
        var head = File.ReadAllBytes(file).AsSpan();
        return Path.GetExtension(file) switch
        {
            ".dll" => BinaryPrimitives.ReadUInt16LittleEndian(head[(BinaryPrimitives.ReadInt32LittleEndian(head[0x3C..]) + 4)..]),
            ".dylib" => IsMacArm(head) ? Arm64 : X64,
            _ => BinaryPrimitives.ReadUInt16LittleEndian(head[18..]) == 183 ? Arm64 : X64,
        };
    }

    /// <summary>Also one that holds a library for each of several processors.</summary>
    private static bool IsMacArm(ReadOnlySpan<byte> head)
    {
        const int Arm = 0x0100000C, EntryBytes = 20;
        const uint Several = 0xCAFEBABE;
        if (BinaryPrimitives.ReadUInt32BigEndian(head) != Several)
            return BinaryPrimitives.ReadInt32LittleEndian(head[4..]) == Arm;
        for (var (left, at) = (BinaryPrimitives.ReadInt32BigEndian(head[4..]), 8); left > 0; left--, at += EntryBytes)
            if (BinaryPrimitives.ReadInt32BigEndian(head[at..]) == Arm)
                return true;
        return false;
    }

    /// <summary>One folder for all systems, so that what is the same on each is compiled once.</summary>
    public sealed class Artifacts : IDisposable
    {
        public string Folder { get; } = Directory.CreateTempSubdirectory("mesh-publish-").FullName;

        public void Dispose() => Directory.Delete(Folder, recursive: true);
    }
}
