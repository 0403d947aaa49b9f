using System.Diagnostics;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests;

/// <summary>What a person reads in the terminal of a mesh, from its start to its end.</summary>
[Trait("Suite", "Full")]
public sealed class TerminalTests : IDisposable
{
    private readonly TemporaryFolder _data = new();
    private readonly int _port = MeshFixture.FreePort();

    public void Dispose() => _data.Dispose();

    [SkippableFact]
    public async Task A_start_is_a_dozen_lines_and_ends_with_ready_experts_and_a_halt_a_resume_and_the_end_add_one_or_two_each()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "Signals of a Unix terminal, and setsid to play one.");
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(8));
        using var host = AppHostProcess.Start(AppHostProcess.Terminal, $"--Mesh:Port={_port}", $"--Mesh:Data={_data.Path}", "--Mesh:Sidecar=embedded");
        using var router = new HttpClient { BaseAddress = new($"http://127.0.0.1:{_port}") };

        await host.SaysAsync("The mesh is up.");
        var experts = await router.ExpertsAsync();
        Assert.Equal(Enumerable.Repeat("ready", 6), experts.Select(expert => expert.State));
        Assert.Contains("42", await router.AskAsync("What is 17 + 25?"));
        await host.SaysAsync("Press Ctrl+C");
        var start = Said(host);
        Assert.True(start.Length == 12, string.Join('\n', start));
        Assert.Equal(["Starting the mesh.", "Loading 6 experts."], start[..2]);
        Assert.Equal(experts.Select(expert => $"  {expert.Id}: ready").Order(), start[2..8].Order());
        Assert.Equal(["The mesh is up.", $"  Router:    http://127.0.0.1:{_port}"], start[8..10]);

        var stream = new EndlessStream(router, "What is 17 + 25?", limit.Token);
        await stream.Running;
        await MeshAsync("halt", "--as", "ben");
        Assert.Equal("mesh_halted", await stream.Ended);
        await host.SaysAsync("is halted");
        await MeshAsync("resume", "--as", "ada", "--as", "cleo");
        await host.SaysAsync("has resumed");
        await host.UntilAsync(() => router.HasReadyAsync(6), "six experts are ready");
        using (var interrupt = Process.Start("kill", ["-s", "INT", "--", $"-{host.Process.Id}"]))
            await interrupt.WaitForExitAsync(limit.Token);
        await host.ExitAsync();

        var later = Said(host)[start.Length..];
        string[] expected = ["The mesh is halted", "The mesh has resumed.", "Stopping.", "Stopped everything"];
        Assert.True(later.Length == expected.Length && later.Zip(expected).All(line => line.First.StartsWith(line.Second, StringComparison.Ordinal)), string.Join('\n', later));
    }

    /// <summary>Without the reminders of a slow start, which depend on the machine.</summary>
    private static string[] Said(AppHostProcess host) => [.. host.Lines.Where(line => !line.StartsWith("Still waiting", StringComparison.Ordinal))];

    private async Task MeshAsync(params string[] arguments)
    {
        var (code, said) = await MeshTool.RunAsync(_data.Path, [.. arguments, "--yes", "--reason", "a test", "--url", $"http://127.0.0.1:{_port}"]);
        Assert.True(code == 0, said);
    }
}
