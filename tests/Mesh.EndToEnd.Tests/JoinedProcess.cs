using System.Diagnostics;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests;

/// <summary>`mesh join` in a process of its own, as on another machine.</summary>
/// <param name="folder">For what the machine keeps.</param>
/// <param name="token">Null: it has joined before.</param>
/// <param name="models">Null: the one that adds. Empty: none are named.</param>
/// <param name="launcher">What starts it, as on another host.</param>
internal sealed class JoinedProcess(string folder, string? token, string[]? launcher = null, string? models = null) : IAsyncDisposable
{
    private const int CtrlC = 2, Stop = 19;
    public static readonly string Model = Path.Combine(Checkout.Root, "models", "arithmetic.gguf");
    // A job in the background hands down that Ctrl+C is ignored.
    private static readonly string[] Terminal = OperatingSystem.IsLinux() ? ["env", "--default-signal"] : [];
    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly ChildProcess _process = Start(
        [.. launcher ?? Terminal, "dotnet", MeshTool.Program, "join", .. models is "" ? [] : new[] { "--models", models ?? Model }, "--data", folder],
        token, folder);

    public TimeSpan Age => Stopwatch.GetElapsedTime(_started);

    public int? ExitCode => _process.ExitCode;

    public string Said => string.Join('\n', _process.Lines);

    public void Kill() => _process.Kill();

    /// <summary>As Ctrl+C does.</summary>
    public void Interrupt() => Assert.Equal(0, MeshFixture.Kill(_process.Id, CtrlC));

    /// <summary>As when a laptop's lid is closed: its connections stay open, and nothing answers.</summary>
    public void Freeze() => Assert.Equal(0, MeshFixture.Kill(_process.Id, Stop));

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    /// <returns>Its exit code, once it has one.</returns>
    public async Task<int> ExitAsync(TimeSpan limit)
    {
        await Eventually.AnswersAsync(() => Task.FromResult(ExitCode is not null), "the machine has given up", limit);
        return ExitCode!.Value;
    }

    /// <summary>Waits for words, which may come on several lines, and after its end.</summary>
    public Task SaysAsync(string words, TimeSpan limit) => Eventually.AnswersAsync(() =>
    {
        var hasEnded = ExitCode is not null;
        var isSaid = Said.ReplaceLineEndings(" ").Contains(words, StringComparison.Ordinal);
        Assert.True(isSaid || !hasEnded, $"It ended and did not say '{words}': {Said}");
        return Task.FromResult(isSaid);
    }, $"it says '{words}'", limit);

    private static ChildProcess Start(string[] command, string? token, string folder) =>
        new(command[0], token is null ? command[1..] : [.. command[1..], token], Directory.CreateDirectory(folder).FullName, [], comesBack: false);
}
