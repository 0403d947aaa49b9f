using System.Diagnostics;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.Aspire.Hosting.Tests.Packed;

/// <summary>The sample, built from the packed packages in a folder that is no checkout, with a package cache of its own.</summary>
public sealed class PackedSample : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(30);

    private readonly TemporaryFolder _folder = new();

    /// <summary>Where the sample's nuget.config looks.</summary>
    public string Feed => Path.Combine(_folder.Path, "artifacts", "packages");

    public string AppHost => Path.Combine(Sample, "Sample.AppHost");

    /// <summary>Of the sample's API.</summary>
    public int Port { get; } = Ports.Free(1)[0];

    public string Folder => _folder.Path;

    private string Sample => Path.Combine(_folder.Path, "samples", "aspire");

    public async Task InitializeAsync()
    {
        if (!OperatingSystem.IsLinux())
            return;
        var packages = Environment.GetEnvironmentVariable("MESH_TEST_PACKAGES");
        if (packages is null)
            await RunAsync(new(Path.Combine(Checkout.Root, "tests", "pack"), [_folder.Path]));
        Directory.CreateDirectory(Path.GetDirectoryName(Feed)!);
        Directory.CreateSymbolicLink(Feed, Path.GetFullPath(packages ?? Path.Combine(_folder.Path, "first"), Checkout.Root));
        var source = Path.Combine(Checkout.Root, "samples", "aspire");
        foreach (var file in Directory.GetFiles(source, "*", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(source, file)))
            if (!file.Split('/').Any(folder => folder is "bin" or "obj"))
            {
                Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(Sample, file))!);
                File.WriteAllText(Path.Combine(Sample, file), File.ReadAllText(Path.Combine(source, file)).Replace(":5180", $":{Port}"));
            }
        await RunAsync(Dotnet("build", "-nodeReuse:false"));
    }

    public Task DisposeAsync()
    {
        _folder.Dispose();
        return Task.CompletedTask;
    }

    /// <summary>In the AppHost's folder. The user's cache could hold other packages of this version.</summary>
    public ProcessStartInfo Dotnet(params string[] arguments) =>
        new("dotnet", arguments) { WorkingDirectory = AppHost, Environment = { ["NUGET_PACKAGES"] = Path.Combine(_folder.Path, "nuget") } };

    /// <summary>Fails with what it said unless it ends well.</summary>
    public static async Task<string> RunAsync(ProcessStartInfo start)
    {
        using var program = new StartedProgram(start);
        Assert.True(await program.ExitAsync(Limit) == 0, program.Output);
        return program.Output;
    }
}
