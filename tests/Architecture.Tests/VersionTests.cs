using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Architecture.Tests;

/// <summary>Files that cannot read the version from Directory.Build.props repeat it.</summary>
public sealed class VersionTests
{
    [Theory]
    [InlineData("deploy/helm/Chart.yaml", @"(?m)^version: (\S+)")]
    [InlineData("samples/aspire/Sample.AppHost/Sample.AppHost.csproj", @"""Mesh\.Aspire\.Hosting"" Version=""([^""]+)""")]
    [InlineData("docs/guides/aspire.md", @"ContainerImageTag=(\S+)")]
    public void A_file_that_repeats_the_version_has_that_of_the_build(string file, string pattern)
    {
        var version = XDocument.Load(Path.Combine(Repository.Root, "Directory.Build.props")).Descendants("Version").Single().Value;

        var found = Regex.Matches(File.ReadAllText(Path.Combine(Repository.Root, file)), pattern).Select(match => match.Groups[1].Value);

        Assert.Equal(version, Assert.Single(found.Distinct()));
    }
}
