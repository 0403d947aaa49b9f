using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Xml.Linq;

namespace Mesh.EndToEnd.Tests.Packages;

[Collection(nameof(AllPackages)), Trait("Suite", "Full")]
public sealed class PlatformPackageTests
{
    private readonly AllPackages _packages;

    public PlatformPackageTests(AllPackages packages)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "The scripts need Linux.");
        _packages = packages;
    }

    public static TheoryData<string> Platforms { get; } = [.. AllPackages.Platforms];

    [SkippableTheory, MemberData(nameof(Platforms))]
    public void A_package_holds_all_programs_and_only_the_native_files_of_its_platform(string platform)
    {
        using var package = new ToolPackage(_packages.Feed, platform);
        package.AssertWhole();
    }

    [SkippableFact]
    public void The_package_that_people_install_names_that_of_each_platform()
    {
        using var zip = ZipFile.OpenRead(Directory.GetFiles(_packages.Feed, "Mesh.Tool.*").Single(file => !AllPackages.Platforms.Any(file.Contains)));
        using var settings = zip.Entries.Single(entry => entry.Name == "DotnetToolSettings.xml").Open();
        Assert.Equal(
            AllPackages.Platforms.Select(platform => $"{platform} Mesh.Tool.{platform}"),
            XElement.Load(settings).Descendants("RuntimeIdentifierPackage").Select(package => $"{package.Attribute("RuntimeIdentifier")?.Value} {package.Attribute("Id")?.Value}"));
    }

    /// <summary>The build of the tests has restored Aspire's programs for this machine, so that case is never skipped.</summary>
    [SkippableTheory, MemberData(nameof(Platforms))]
    public void A_package_has_the_real_orchestrator_and_dashboard_of_its_platform(string platform)
    {
        Skip.If(
            _packages.StoodIn.Contains(platform) && platform != RuntimeInformation.RuntimeIdentifier,
            $"The package feed lacks Aspire's programs for {platform}.");
        using var package = new ToolPackage(_packages.Feed, platform);
        var orchestrator = platform.StartsWith("win", StringComparison.Ordinal) ? "dcp.exe" : "dcp";
        package.AssertHasCopyOf(_packages.RestoredTools("Aspire.Hosting.Orchestration", platform), "dcp", orchestrator);
        package.AssertHasCopyOf(_packages.RestoredTools("Aspire.Dashboard.Sdk", platform), "dashboard", "*");
    }
}
