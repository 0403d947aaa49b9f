using System.Text.RegularExpressions;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests.Pairing;

/// <summary>A program, and what it says.</summary>
internal sealed class Running(string[] command, string folder) : IAsyncDisposable
{
    public const string Digits = @"The digits are (\d{6})";

    public static readonly string[] Tool = [Path.ChangeExtension(MeshTool.Program, null)];
    public static readonly string Model = Path.Combine(Checkout.Root, "models", "code.gguf");
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly ChildProcess _process = new(command[0], command[1..], Directory.CreateDirectory(folder).FullName, [new("Mesh__Data", folder)], comesBack: false);

    public string Said => string.Join(' ', _process.Lines.Select(line => line.Trim()));

    /// <returns>All that it said.</returns>
    public static async Task<string> ToEndAsync(string[] command, string folder, int code = 0)
    {
        await using var program = new Running(command, folder);
        return await program.EndsAsync(code);
    }

    /// <returns>The pattern's first group.</returns>
    public async Task<string> SaysAsync(string pattern)
    {
        await Eventually.HoldsAsync(() => _process.ExitCode is not null || Regex.IsMatch(Said, pattern), $"it says '{pattern}'", Limit, () => Said);
        Assert.True(Regex.IsMatch(Said, pattern), $"It ended without saying '{pattern}': {Said}");
        return Regex.Match(Said, pattern).Groups[1].Value;
    }

    public async Task<string> EndsAsync(int code)
    {
        await Eventually.HoldsAsync(() => _process.ExitCode is not null, "it ends", Limit, () => Said);
        Assert.True(_process.ExitCode == code, $"It ended with {_process.ExitCode}: {Said}");
        return Said;
    }

    /// <summary>Stops its process where it is, until the work is done. Its connections stay open.</summary>
    public async Task WhileFrozenAsync(Func<Task> work)
    {
        var (stop, resume) = OperatingSystem.IsMacOS() ? (17, 19) : (19, 18);
        Assert.Equal(0, MeshFixture.Kill(_process.Id, stop));
        try
        {
            await work();
        }
        finally
        {
            Assert.Equal(0, MeshFixture.Kill(_process.Id, resume));
        }
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}
