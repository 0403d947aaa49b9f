using System.Diagnostics;
using System.IO.Compression;

namespace Architecture.Tests.LastRun;

/// <summary>The real build files around an AppHost that prints what it was built from: a library's types, a file, and the version of a package.</summary>
internal sealed class SmallCheckout : IDisposable
{
    public const string Skipped = "Nothing has changed since the last run.";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    // The space tries the quoting.
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh last-run-").FullName;

    public SmallCheckout()
    {
        foreach (var file in (string[])["Directory.Build.props", "Directory.Build.targets", "AppHost/LastRun.targets", "global.json"])
            Write(file, File.ReadAllText(Path.Combine(Repository.Root, file)));
        Write("Programs.targets", "<Project />");
        Write("deploy/Images.targets", "<Project />");
        Write("NuGet.config", """<configuration><packageSources><clear /><add key="feed" value="../feed" /></packageSources></configuration>""");
        Write("Directory.Packages.props", """
            <Project>
              <PropertyGroup><ManagePackageVersionsCentrally>true</ManagePackageVersionsCentrally><UseAppHost>false</UseAppHost></PropertyGroup>
              <ItemGroup><PackageVersion Include="Words" Version="1.0.0" /></ItemGroup>
            </Project>
            """);
        Write("AppHost/AppHost.csproj", """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><OutputType>Exe</OutputType></PropertyGroup>
              <ItemGroup><ProjectReference Include="../libs/*/*.csproj" /></ItemGroup>
            </Project>
            """);
        Write("AppHost/Program.cs", """
            var library = typeof(Library).Assembly;
            var note = new StreamReader(library.GetManifestResourceStream("note")!).ReadToEnd();
            Console.WriteLine($"Built from: {string.Join(' ', library.GetExportedTypes().Select(type => type.Name).Order())} {note}.");
            """);
        Write("libs/Library/Library.csproj", """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><DefineConstants>$(DefineConstants);$(Flavor)</DefineConstants></PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Words" />
                <EmbeddedResource Include="../../docs/note.md" LogicalName="note" />
              </ItemGroup>
              <Target Name="Download" BeforeTargets="CoreCompile" Condition="Exists('../../../offline')"><Delete Files="$(MeshRestoredFile)" /></Target>
              <Target Name="SaveLate" AfterTargets="CoreCompile" Condition="Exists('../../../Late.cs')">
                <Move SourceFiles="../../../Late.cs" DestinationFolder="." />
              </Target>
            </Project>
            """);
        Write("libs/Library/Library.cs", "public class Library;\n#if SWEET\npublic class Sweet;\n#endif");
        // With several references, MSBuild uses several processes.
        Write("libs/Other/Other.csproj", """<Project Sdk="Microsoft.NET.Sdk" />""");
        Write("docs/note.md", "note");
        Pack(1);
        Pack(2);
    }

    public Dictionary<string, string> Variables { get; } = [];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    public string PathOf(string file) => Path.GetFullPath(Path.Combine(_folder, "checkout", file));

    public void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(file))!);
        File.WriteAllText(PathOf(file), text);
    }

    public void Replace(string file, string old, string text) => Write(file, File.ReadAllText(PathOf(file)).Replace(old, text));

    public Task<string> RunAsync(params string[] options) => DotnetAsync(["run", "--project", "AppHost", "-v", "n", .. options]);

    /// <returns>The output, also of a command that fails.</returns>
    public async Task<string> DotnetAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", arguments)
        {
            WorkingDirectory = PathOf("."),
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["NUGET_PACKAGES"] = PathOf("../packages"), ["MSBUILDDISABLENODEREUSE"] = "1", ["CI"] = null },
        };
        foreach (var (name, value) in Variables)
            start.Environment[name] = value;
        using var limit = new CancellationTokenSource(Limit);
        using var dotnet = Process.Start(start)!;
        using var end = limit.Token.Register(() => dotnet.Kill(entireProcessTree: true));
        var said = await Task.WhenAll(dotnet.StandardOutput.ReadToEndAsync(limit.Token), dotnet.StandardError.ReadToEndAsync(limit.Token));
        await dotnet.WaitForExitAsync(limit.Token);
        return string.Concat(said);
    }

    private void Pack(int version)
    {
        var feed = Directory.CreateDirectory(PathOf("../feed")).FullName;
        using var package = ZipFile.Open(Path.Combine(feed, $"Words.{version}.0.0.nupkg"), ZipArchiveMode.Create);
        Add("Words.nuspec", $"""
            <package><metadata><id>Words</id><version>{version}.0.0</version><authors>test</authors><description>test</description></metadata></package>
            """);
        Add("build/Words.targets", """<Project><ItemGroup><Compile Include="$(MSBuildThisFileDirectory)*.cs" /></ItemGroup></Project>""");
        Add("build/Words.cs", $"public class Words{version};");

        void Add(string file, string text)
        {
            using var entry = new StreamWriter(package.CreateEntry(file).Open());
            entry.Write(text);
        }
    }
}
