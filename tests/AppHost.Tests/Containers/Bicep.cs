using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Mesh.Testing;
using Mesh.Testing.Npm;

namespace AppHost.Tests.Containers;

/// <summary>deploy/azure by Azure's own compiler, which knows the types of its resources.</summary>
internal static partial class Bicep
{
    /// <summary>Of the environment; Azure makes one up.</summary>
    public const string Domain = "apps.test";

    private const string Package = "azure.bicep.commandline.linux-x64", Version = "0.49.2";
    public static readonly string Main = Path.Combine(Checkout.Root, "deploy", "azure", "main.bicep");

    /// <summary>Fetches the compiler, or skips the test. It must have nothing to say.</summary>
    public static async Task RunAsync(TemporaryFolder folder, params string[] arguments)
    {
        Skip.IfNot(OperatingSystem.IsLinux() && RuntimeInformation.OSArchitecture == Architecture.X64, "The compiler is fetched for Linux x64.");
        var packages = Path.Combine(Checkout.Root, "artifacts", "bicep");
        folder.Write("Directory.Build.props", "<Project />");
        folder.Write("fetch.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net10.0</TargetFramework></PropertyGroup>
              <ItemGroup><PackageDownload Include="{Package}" Version="[{Version}]" /></ItemGroup>
            </Project>
            """);
        var (code, output) = await Programs.RunAsync("dotnet", ["restore", "fetch.csproj", "--packages", packages], folder.Path);
        Skip.If(code != 0, $"The compiler cannot be fetched: {output}");
        var bicep = Path.Combine(packages, Package, Version, "tools", "bicep");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(bicep, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        (code, output) = await Programs.RunAsync(bicep, arguments, folder.Path);
        Assert.True(code == 0 && output.Trim() == "", output);
    }

    /// <summary>What a deployment with these parameters would make, by the last word of the type. Needed parameters that are not given have their own name as value.</summary>
    public static async Task<ILookup<string, JsonNode>> ResourcesAsync(Dictionary<string, string> parameters)
    {
        using var folder = new TemporaryFolder();
        foreach (Match needed in NeededParameter().Matches((await File.ReadAllTextAsync(Main)).ReplaceLineEndings("\n")))
            parameters.TryAdd(needed.Groups[1].Value, needed.Groups[1].Value);
        var lines = parameters.Select(p => $"param {p.Key} = '''{p.Value}'''").Prepend($"using '{Path.GetRelativePath(folder.Path, Main)}'");
        var file = folder.Write("mesh.bicepparam", string.Join('\n', lines));
        await RunAsync(folder, "snapshot", file, "--location", "here", "--resource-group", "mesh", "--subscription-id", $"{Guid.Empty}");
        // The compiler leaves open what is secret, and what only Azure knows.
        var text = DefaultDomain().Replace(await File.ReadAllTextAsync(Path.Combine(folder.Path, "mesh.snapshot.json")), $"'{Domain}'");
        while (Format().IsMatch(text))
            text = Format().Replace(text, call => $"'{call.Groups[1].Value.Replace("{0}", call.Groups[2].Value)}'");
        text = Secret().Replace(Literal().Replace(text, "$1"), secret => JsonValue.Create(parameters[secret.Groups[1].Value]).ToJsonString());
        return JsonNode.Parse(text)!.All("predictedResources").ToLookup(resource => resource.Text("type").Split('/')[^1]);
    }

    [GeneratedRegex(@"^param (\w+) string$", RegexOptions.Multiline)]
    private static partial Regex NeededParameter();

    [GeneratedRegex(@"reference\([^)]+\)\.defaultDomain")]
    private static partial Regex DefaultDomain();

    [GeneratedRegex(@"format\('([^']*)', '([^']*)'\)")]
    private static partial Regex Format();

    [GeneratedRegex(@"\['([^']*)'\]")]
    private static partial Regex Literal();

    [GeneratedRegex(@"""\[parameters\('(\w+)'\)\]""")]
    private static partial Regex Secret();
}
