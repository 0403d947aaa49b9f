using System.IO.Compression;
using System.Reflection.PortableExecutable;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Mesh.EndToEnd.Tests.Packages;
using Mesh.Inference.Tests.Native;
using Mesh.Testing;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Mesh.EndToEnd.Tests.Archives;

/// <summary>What can be read from the files of all six archives, also of those that do not run here.</summary>
[Trait("Suite", "Full")]
public sealed partial class ArchiveContentTests : IDisposable
{
    private const string Image = "mesh.r2r.dll";

    /// <summary>The libraries that install.ps1 looks for.</summary>
    internal static readonly string[] VisualCpp = ["msvcp140.dll", "vcruntime140.dll", "vcruntime140_1.dll"];

    private static readonly string[] Data =
    [
        "models/gate.json", "models/arithmetic.gguf", "models/smollm2/experts.json", "models/eval/NOTICE", "components/local/statestore.yaml",
        "bench/answers/kept-back.jsonl", "bench/learning/table.json", "LICENSE", "THIRD-PARTY-NOTICES", "npmrc",
    ];

    /// <summary>The parts of paths also fit an archive that another checkout has made.</summary>
    private static readonly string[] BuildPaths =
    [
        $"{Path.TrimEndingDirectorySeparator(Checkout.Root)}/", "/artifacts/archive-build/", "/libs/Mesh.",
        Environment.GetEnvironmentVariable("NUGET_PACKAGES") is { Length: > 0 } packages ? packages : "/.nuget/packages/",
    ];

    private readonly TemporaryFolder _folder = new();

    public static TheoryData<string> Platforms { get; } = [.. AllPackages.Platforms];

    private string Root => Path.Combine(_folder.Path, "mesh");

    public void Dispose() => _folder.Dispose();

    [SkippableTheory, MemberData(nameof(Platforms))]
    public async Task An_archive_holds_one_program_with_all_that_it_needs_for_its_platform(string platform)
    {
        var (archive, isWindows) = (await Archive.OfAsync(platform), platform.StartsWith("win", StringComparison.Ordinal));
        Assert.StartsWith(Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(archive))), File.ReadAllText($"{archive}.sha256"));
        await (isWindows ? ZipFile.ExtractToDirectoryAsync(archive, _folder.Path) : Commands.RunAsync("tar", "-xzf", archive, "-C", _folder.Path).SucceedsAsync());
        string[] files = [.. Directory.GetFiles(Root, "*", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(Root, file))];

        Assert.Empty(Data.Except(files));
        Assert.Equal(["mesh.runtimeconfig.json"], files.Where(file => file.EndsWith("runtimeconfig.json", StringComparison.Ordinal)));
        Assert.DoesNotContain(files, file => Unwanted().IsMatch(file));
        Assert.Empty(files.SelectMany(BuildPathsIn));
        var notices = File.ReadAllText(Path.Combine(Root, "THIRD-PARTY-NOTICES"));
        Assert.All(["llama.cpp", "Microsoft.NETCore.App.Runtime", "libsodium", "libwebp", "Dapr.Client", "Apache License", "KaTeX"], part => Assert.Contains(part, notices));
        Assert.Contains(Image, files);
        Assert.All(["mesh.dll", "Router.Api.dll", "Mesh.Inference.dll", "System.Private.CoreLib.dll"], file => Assert.True(IsInImage(file)));
        Assert.All(["OpenAI.dll", "System.Private.Xml.dll"], file => Assert.False(IsInImage(file)));

        string[] native = [.. files.Where(file => file != Image && !IsAssembly(file)
            && NativeHeader.PlatformsOf(Bytes(file)).Length > 0)];
        Assert.All(native, file => Assert.Contains(platform, NativeHeader.PlatformsOf(Bytes(file))));
        string[] needed = [@"^mesh(\.exe)?$", "coreclr", "clrjit", "e_sqlite3", "sodium", @"^llama/(lib)?llama\.", "^llama/.*ggml-cpu", "^encoder/.*mtmd", "^encoder/skia/"];
        Assert.All(needed, pattern => Assert.Contains(native, file => Regex.IsMatch(file, pattern)));
        Assert.Equal(platform == "osx-arm64", native.Any(file => file.Contains("ggml-metal")));
        if (platform == "osx-arm64")
            Assert.All(native, file => Assert.True(IsSigned(Bytes(file)), $"{file} has no signature."));
        if (isWindows)
            Assert.All(
                native.Where(file => file.StartsWith("llama/", StringComparison.Ordinal) || file is "libsodium.dll" or "e_sqlite3.dll")
                    .SelectMany(file => NativeFile.Read(Path.Combine(Root, file)).Needs).Select(name => name.ToLowerInvariant())
                    .Except([.. VisualCpp, .. files.Select(file => Path.GetFileName(file).ToLowerInvariant())]),
                name => Assert.Matches(OfWindows(), name));
    }

    /// <summary>Apple Silicon runs nothing without one. mach-o/loader.h: the load command 0x1D names it. A file for two processors starts with a list of its parts.</summary>
    private static bool IsSigned(ReadOnlySpan<byte> file)
    {
        if (file[0] == 0xca)
            return IsSigned(file[ReadInt32BigEndian(file[(20 * ReadInt32BigEndian(file[4..]) - 4)..])..]);
        for (var (at, left) = (32, ReadInt32LittleEndian(file[16..])); left > 0; left--, at += ReadInt32LittleEndian(file[(at + 4)..]))
            if (ReadInt32LittleEndian(file[at..]) == 0x1D)
                return true;
        return false;
    }

    private IEnumerable<string> BuildPathsIn(string file)
    {
        var bytes = Bytes(file);
        return BuildPaths.Where(path => Has(Encoding.UTF8, path) || Has(Encoding.Unicode, path)).Select(path => $"{file}: {path}");

        bool Has(Encoding encoding, string path) => bytes.AsSpan().IndexOf(encoding.GetBytes(path)) >= 0;
    }

    /// <summary>An assembly names the image that holds its compiled code.</summary>
    private bool IsInImage(string file) => Bytes(file).AsSpan().IndexOf(Encoding.UTF8.GetBytes(Image)) >= 0;

    private byte[] Bytes(string file) => File.ReadAllBytes(Path.Combine(Root, file));

    private PEHeaders Headers(string file) => new(new MemoryStream(Bytes(file)));

    private bool IsAssembly(string file) => file.EndsWith(".dll", StringComparison.Ordinal) && Headers(file).CorHeader is not null;

    [GeneratedRegex(@"\.(pdb|xml)$|^(AppHost|Aspire|runtimes/)|(cuda|vulkan)[^/]*$")]
    private static partial Regex Unwanted();

    [GeneratedRegex(@"^(api-ms-win-.*|advapi32|kernel32)\.dll$")]
    private static partial Regex OfWindows();
}
