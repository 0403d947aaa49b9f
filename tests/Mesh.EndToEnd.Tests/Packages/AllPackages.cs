using System.Diagnostics;
using System.Text.Json;
using System.Xml.Linq;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Packages;

/// <summary>The packages of all platforms, packed once. Where the feed lacks Aspire's programs for a platform, stand-ins take their place.</summary>
public sealed class AllPackages : IAsyncLifetime
{
    /// <summary>The version in <see cref="NewerFeed"/>.</summary>
    public const string Newer = "999.0.0";

    public static readonly string[] Platforms = ["linux-x64", "linux-arm64", "osx-x64", "osx-arm64", "win-x64", "win-arm64"];
    private static readonly (string Id, string Program)[] OfAspire = [("Aspire.Hosting.Orchestration", "dcp"), ("Aspire.Dashboard.Sdk", "Aspire.Dashboard")];
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(45);

    private static readonly string AspireVersion = XElement.Load(Path.Combine(Checkout.Root, "Directory.Packages.props")).Descendants("PackageVersion")
        .Single(package => package.Attribute("Include")?.Value == "Aspire.Hosting.AppHost").Attribute("Version")!.Value;

    private readonly TemporaryFolder _folder = new();

    public string Feed => Path.Combine(_folder.Path, "first");

    /// <summary>It has only this machine's platform.</summary>
    public string NewerFeed => Path.Combine(_folder.Path, "newer");

    /// <summary>The platforms that got stand-ins.</summary>
    public List<string> StoodIn { get; } = [];

    /// <summary>A fallback folder of NuGet, so that no stand-in gets into its cache.</summary>
    private string StandIns => Directory.CreateDirectory(Path.Combine(_folder.Path, "stand-ins")).FullName;

    public async Task InitializeAsync()
    {
        if (!OperatingSystem.IsLinux())
            return;
        foreach (var platform in Platforms)
            if (!await RestoresAsync(platform))
                StandIn(platform);
        var pack = new ProcessStartInfo(Path.Combine(Checkout.Root, "tests", "pack"), [_folder.Path, Newer]);
        (pack.Environment["PackagePlatform"], pack.Environment["RestoreAdditionalProjectFallbackFolders"]) = ("all", StandIns);
        var (code, output) = await RunAsync(pack);
        Assert.True(code == 0, output);
    }

    /// <summary>The programs in one of Aspire's packages, as the feed gave them. It never finds a stand-in.</summary>
    public string RestoredTools(string id, string platform) => JsonElement.Parse(File.ReadAllText(Path.Combine(_folder.Path, "obj", "project.assets.json")))
        .GetProperty("packageFolders").EnumerateObject()
        .Select(cache => Path.Combine(cache.Name, $"{id}.{platform}".ToLowerInvariant(), AspireVersion, "tools")).First(Directory.Exists);

    public Task DisposeAsync()
    {
        _folder.Dispose();
        return Task.CompletedTask;
    }

    private async Task<bool> RestoresAsync(string platform)
    {
        var project = _folder.Write("aspire.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net11.0</TargetFramework><NuGetAudit>false</NuGetAudit></PropertyGroup>
              <ItemGroup><PackageDownload Include="{string.Join(';', OfAspire.Select(package => $"{package.Id}.{platform}"))}" Version="[{AspireVersion}]" /></ItemGroup>
            </Project>
            """);
        var (code, output) = await RunAsync(new("dotnet", ["restore", project, "-nodeReuse:false"]));
        Assert.True(code == 0 || output.Contains("NU1101") || output.Contains("NU1102"), output);
        return code == 0;
    }

    /// <summary>Each program is a copy of libsodium, which has the header of that platform.</summary>
    private void StandIn(string platform)
    {
        StoodIn.Add(platform);
        var native = Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "runtimes", platform, "native"), "*sodium*").Single();
        foreach (var (name, program) in OfAspire)
        {
            var id = $"{name}.{platform}".ToLowerInvariant();
            var tools = Directory.CreateDirectory(Path.Combine(StandIns, id, AspireVersion, "tools"));
            File.Copy(native, Path.Combine(tools.FullName, platform.StartsWith("win", StringComparison.Ordinal) ? $"{program}.exe" : program));
            File.WriteAllText(Path.Combine(tools.Parent!.FullName, ".nupkg.metadata"), """{ "version": 2, "contentHash": "AA==" }""");
            File.WriteAllText(Path.Combine(tools.Parent.FullName, $"{id}.nuspec"), $"<package><metadata><id>{id}</id><version>{AspireVersion}</version></metadata></package>");
        }
    }

    private static async Task<(int Code, string Output)> RunAsync(ProcessStartInfo start)
    {
        start.RedirectStandardOutput = true;
        using var process = Process.Start(start)!;
        using var timeout = new CancellationTokenSource(Timeout);
        var output = await process.StandardOutput.ReadToEndAsync(timeout.Token);
        await process.WaitForExitAsync(timeout.Token);
        return (process.ExitCode, output);
    }
}

[CollectionDefinition(nameof(AllPackages))]
public sealed class WithAllPackages : ICollectionFixture<AllPackages>;
