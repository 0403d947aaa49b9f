using System.Diagnostics;
using System.IO.Compression;

namespace Architecture.Tests.Natives;

/// <summary>The real build files for llama.cpp and for images, around a worker that has no code and so builds in seconds.</summary>
public sealed class StubCheckout : IDisposable
{
    private const string Llama = "libs/Mesh.Inference/llama";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    public StubCheckout()
    {
        foreach (var file in (string[])
            [
                $"{Llama}/Llama.targets", $"{Llama}/Encoder.targets", $"{Llama}/Npm.targets", $"{Llama}/Pins.props",
                "deploy/Images.targets", "Directory.Packages.props", "global.json",
            ])
            Write(file, File.ReadAllText(Path.Combine(Repository.Root, file)));
        Write("Directory.Build.props", """
            <Project>
              <PropertyGroup><TargetFramework>net11.0</TargetFramework><NuGetAudit>false</NuGetAudit><UseAppHost>false</UseAppHost></PropertyGroup>
            </Project>
            """);
        Write("Directory.Build.targets", """<Project><Import Project="deploy/Images.targets" /></Project>""");
        Write("libs/Mesh.Inference/Mesh.Inference.csproj", """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><IsRidAgnostic>false</IsRidAgnostic></PropertyGroup>
              <Import Project="llama/Llama.targets" />
            </Project>
            """);
        Write("Expert.Worker/Expert.Worker.csproj", """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><OutputType>Exe</OutputType></PropertyGroup>
              <ItemGroup><ProjectReference Include="../libs/Mesh.Inference/Mesh.Inference.csproj" /></ItemGroup>
            </Project>
            """);
        Write("Expert.Worker/Program.cs", "return 0;");
    }

    public string Root { get; } = Directory.CreateTempSubdirectory("mesh-natives-").FullName;

    /// <summary>Variables of the build. Null removes one.</summary>
    public Dictionary<string, string?> Variables { get; } = [];

    /// <summary>Puts an npm that fails before any other.</summary>
    public void HideNpm()
    {
        Write("path/npm.cmd", "exit /b 1");
        Write("path/npm", "#!/bin/sh\nexit 127\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(Path.Combine(Root, "path/npm"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        Variables["PATH"] = Path.Combine(Root, "path") + Path.PathSeparator + Environment.GetEnvironmentVariable("PATH");
    }

    public void Dispose() => Directory.Delete(Root, recursive: true);

    public void Write(string file, string text)
    {
        var path = Path.Combine(Root, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    /// <summary>Puts a package with empty files into the folder <c>feed</c>.</summary>
    public void Pack(string id, string[] dependencies, params string[] files)
    {
        const string Version = "0.30.0";
        using var package = ZipFile.Open(Path.Combine(Directory.CreateDirectory(Path.Combine(Root, "feed")).FullName, $"{id}.{Version}.nupkg"), ZipArchiveMode.Create);
        using (var manifest = new StreamWriter(package.CreateEntry($"{id}.nuspec").Open()))
            manifest.Write($"""
                <package><metadata>
                  <id>{id}</id><version>{Version}</version><authors>test</authors><description>test</description>
                  <dependencies>{string.Concat(dependencies.Select(other => $"<dependency id='{other}' version='{Version}' />"))}</dependencies>
                </metadata></package>
                """);
        foreach (var file in files)
            package.CreateEntry(file);
    }

    /// <returns>The names below <c>llama/</c>.</returns>
    public async Task<string[]> PublishAsync(params string[] options)
    {
        await SucceedAsync(["-o", "published", .. options]);
        return FilesIn("published/llama");
    }

    /// <summary>Does all that PublishContainer does before it fetches the base.</summary>
    /// <returns>The names below the image's <c>llama/</c>.</returns>
    public async Task<string[]> GatherImageAsync(params string[] options)
    {
        var folder = await SucceedAsync(["-t:ComputeContainerConfig", "-t:GatherImageFiles", "-getProperty:PublishDir", "-warnAsMessage:MESH002", .. options]);
        Assert.True(File.Exists(Path.Combine(folder.Trim(), "Expert.Worker.dll")), folder);
        return FilesIn(Path.Combine(folder.Trim(), "llama"));
    }

    /// <returns>The one error.</returns>
    public async Task<string> FailAsync(params string[] options)
    {
        var (code, said) = await RunAsync(options);
        Assert.True(code != 0, said);
        return Assert.Single(said.Split('\n').Where(line => line.Contains(": error ", StringComparison.Ordinal)).Distinct());
    }

    public async Task<string> SucceedAsync(params string[] options)
    {
        var (code, said) = await RunAsync(options);
        Assert.True(code == 0, said);
        return said;
    }

    public string[] FilesIn(string folder) => [.. Directory.GetFiles(Path.Combine(Root, folder), "*", SearchOption.AllDirectories)
        .Select(file => Path.GetRelativePath(Path.Combine(Root, folder), file).Replace('\\', '/')).Order(StringComparer.Ordinal)];

    private async Task<(int Code, string Said)> RunAsync(string[] options)
    {
        var start = new ProcessStartInfo("dotnet", ["publish", "Expert.Worker", "-nodeReuse:false", "-m:1", .. options])
        {
            WorkingDirectory = Root,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var name in (string[])["MeshGpu", "MeshNatives", "MESH_LLAMA_DIR"])
            start.Environment.Remove(name);
        foreach (var (name, value) in Variables)
            start.Environment[name] = value;
        using var limit = new CancellationTokenSource(Limit);
        using var dotnet = Process.Start(start)!;
        using var end = limit.Token.Register(() => dotnet.Kill(entireProcessTree: true));
        var said = await Task.WhenAll(dotnet.StandardOutput.ReadToEndAsync(limit.Token), dotnet.StandardError.ReadToEndAsync(limit.Token));
        await dotnet.WaitForExitAsync(limit.Token);
        return (dotnet.ExitCode, string.Concat(said));
    }
}
