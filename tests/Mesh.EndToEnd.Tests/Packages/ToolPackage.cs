using System.IO.Compression;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Mesh.EndToEnd.Tests.Packages;

/// <summary>The package of one platform, and what it must hold.</summary>
internal sealed partial class ToolPackage : IDisposable
{
    private const long NuGetLimit = 250_000_000;
    private static readonly string[] Programs = ["mesh", "AppHost", "Router.Api", "Expert.Worker", "Governance.Workflows", "SelfPrompt.Agent", "Dapr.Sidecar"];
    private static readonly string[] Data = ["models/gate.json", "components/local/statestore.yaml", "bench/answers/kept-back.jsonl", "bench/learning/table.json"];

    private readonly string _path, _platform, _folder;
    private readonly ZipArchive _zip;
    private readonly Dictionary<string, ZipArchiveEntry> _files;

    public ToolPackage(string feed, string platform)
    {
        (_path, _platform, _folder) = (Directory.GetFiles(feed, $"Mesh.Tool.{platform}.*.nupkg").Single(), platform, $"tools/net11.0/{platform}/");
        _zip = ZipFile.OpenRead(_path);
        _files = _zip.Entries.Where(entry => entry.FullName.StartsWith(_folder, StringComparison.Ordinal)).ToDictionary(entry => entry.FullName[_folder.Length..]);
    }

    private bool IsWindows => _platform.StartsWith("win", StringComparison.Ordinal);

    private string[] Executables => IsWindows ? ["dcp/dcp.exe", "dashboard/Aspire.Dashboard.exe"] : ["dcp/dcp", "dashboard/Aspire.Dashboard"];

    public void Dispose() => _zip.Dispose();

    public void AssertWhole()
    {
        Assert.InRange(new FileInfo(_path).Length, 1, NuGetLimit);
        Assert.All(Data, Has);
        Assert.Contains(_files.Keys, name => name.EndsWith(".gguf", StringComparison.Ordinal));
        Assert.All(Programs, HasProgram);
        var command = Xml(_files["DotnetToolSettings.xml"]).Descendants("Command").Single();
        Assert.Equal(("mesh", "mesh.dll", "dotnet"), (command.Attribute("Name")?.Value, command.Attribute("EntryPoint")?.Value, command.Attribute("Runner")?.Value));
        AssertNativeFiles();
        if (!IsWindows)
            Assert.Equal(
                Executables.Select(file => $"{_folder}{file} 755"),
                Xml(_zip.GetEntry("data/UnixFilePermissions.xml")!).Elements().Select(file => $"{file.Attribute("Path")?.Value} {file.Attribute("Permission")?.Value}"));
    }

    /// <summary>A folder of the package has the files of <paramref name="source"/> that match the pattern, byte for byte.</summary>
    public void AssertHasCopyOf(string source, string folder, string pattern)
    {
        var files = Directory.GetFiles(source, pattern, SearchOption.AllDirectories);
        Assert.NotEmpty(files);
        Assert.All(files, file =>
        {
            var name = $"{folder}/{Path.GetRelativePath(source, file)}";
            Has(name);
            Assert.True(File.ReadAllBytes(file).AsSpan().SequenceEqual(Bytes(_files[name])), $"{name} of {_platform} differs from {file}.");
        });
    }

    private void AssertNativeFiles()
    {
        var native = _files.Select(file => (Name: file.Key, Platforms: NativeHeader.PlatformsOf(Bytes(file.Value)))).Where(file => file.Platforms.Length > 0).ToArray();
        // A library of Aspire brings this one for an x64 process that is emulated on Arm.
        const string Emulated = "runtimes/win-x64/native/arm64/OpenConsole.exe";
        Assert.Empty(native.Where(file => !file.Platforms.Contains(_platform) && file.Name != Emulated).Select(file => $"{file.Name} is for {string.Join(", ", file.Platforms)}"));
        string[] names = [.. native.Select(file => file.Name)];
        Assert.All(Executables, file => Assert.Contains(file, names));
        string[] libraries =
            [@"^llama/(.*/)?(lib)?llama\.", @"^llama/.*ggml-base\.", "^llama/.*ggml-cpu", "^encoder/.*mtmd", "^encoder/skia/", "^runtimes/.*e_sqlite3", "^runtimes/.*sodium"];
        Assert.All(libraries, pattern => Assert.Contains(names, name => Regex.IsMatch(name, pattern)));
        Assert.Equal(_platform == "osx-arm64", names.Any(name => name.Contains("ggml-metal")));
        Assert.DoesNotContain(_files.Keys, name => GpuLibrary().IsMatch(name));
        Assert.DoesNotContain(_files.Keys, name => name.Split('/') is ["runtimes", var runtime, ..] && !Runs(runtime));
    }

    /// <summary>With every file that the runtime looks for on this platform.</summary>
    private void HasProgram(string program)
    {
        Assert.All([$"{program}.dll", $"{program}.runtimeconfig.json", $"{program}.deps.json"], Has);
        using var dependencies = JsonDocument.Parse(Bytes(_files[$"{program}.deps.json"]));
        foreach (var library in dependencies.RootElement.GetProperty("targets").EnumerateObject().SelectMany(target => target.Value.EnumerateObject()))
        {
            if (library.Value.TryGetProperty("runtime", out var portable))
                Assert.All(portable.EnumerateObject().Select(file => Path.GetFileName(file.Name)), Has);
            if (library.Value.TryGetProperty("runtimeTargets", out var specific))
                Assert.All(specific.EnumerateObject().Where(file => Runs(file.Value.GetProperty("rid").GetString()!)).Select(file => file.Name), Has);
        }
    }

    private bool Runs(string runtime) => runtime == "any" || runtime == _platform || runtime == _platform.Split('-')[0] || runtime == "unix" && !IsWindows;

    private void Has(string file) => Assert.True(_files.ContainsKey(file), $"{_platform} lacks {file}.");

    private static XElement Xml(ZipArchiveEntry entry) => XElement.Load(new MemoryStream(Bytes(entry)));

    private static byte[] Bytes(ZipArchiveEntry entry)
    {
        using var stream = entry.Open();
        var bytes = new byte[entry.Length];
        stream.ReadExactly(bytes);
        return bytes;
    }

    [GeneratedRegex(@"(cuda|cublas|vulkan)[^/]*\.(dll|so|dylib)", RegexOptions.IgnoreCase)]
    private static partial Regex GpuLibrary();
}
