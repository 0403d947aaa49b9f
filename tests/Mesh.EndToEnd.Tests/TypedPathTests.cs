using System.Diagnostics;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests;

/// <summary>As people type it: <c>dotnet run --project</c>, in a folder of their own.</summary>
[Trait("Suite", "Full")]
public sealed class TypedPathTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-typed-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_relative_path_means_the_folder_where_the_command_was_typed()
    {
        var (code, _) = await RunAsync("Router.Api", "keys", "add", "ann", "--file", "own/api-keys");
        Assert.Equal(0, code);
        Assert.StartsWith("ann ", await File.ReadAllTextAsync(Path.Combine(_folder, "own", "api-keys")));
        var (refused, said) = await RunAsync("AppHost", "--Mesh:Models=own/model.gguf", "--Mesh:Data=data");
        Assert.Equal(1, refused);
        Assert.Equal($"error: Mesh__Models: '{Path.Combine(_folder, "own", "model.gguf")}' does not exist.", said.Trim());
    }

    private async Task<(int Code, string Errors)> RunAsync(string project, params string[] args)
    {
        string[] command = ["run", "--no-build", "-c", new DirectoryInfo(AppContext.BaseDirectory.TrimEnd('/')).Parent!.Name, "--project", Path.Combine(Checkout.Root, project), "--", .. args];
        using var process = Process.Start(new ProcessStartInfo("dotnet", command) { WorkingDirectory = _folder, RedirectStandardOutput = true, RedirectStandardError = true })!;
        using var limit = new CancellationTokenSource(Limit);
        var output = process.StandardOutput.ReadToEndAsync(limit.Token);
        var errors = await process.StandardError.ReadToEndAsync(limit.Token);
        await process.WaitForExitAsync(limit.Token);
        await output;
        return (process.ExitCode, errors);
    }
}
