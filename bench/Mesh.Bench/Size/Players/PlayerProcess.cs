using System.Diagnostics;
using System.Text.Json;

namespace Mesh.Bench.Size.Players;

/// <summary>A <see cref="Player"/> as the benchmark sees it.</summary>
internal sealed class PlayerProcess(string folder) : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private readonly Process _process = Process.Start(new ProcessStartInfo("dotnet", [typeof(Player).Assembly.Location, Player.Verb, folder])
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        // As in the mesh's own programs: a thread that spins for work would take a core from them.
        Environment = { ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0", ["DOTNET_TieredPGO"] = "0" },
    })!;

    public int Id => _process.Id;

    /// <exception cref="InvalidOperationException">The player or one of its machines has ended.</exception>
    public async Task<Report> AskAsync(Order order)
    {
        await _process.StandardInput.WriteLineAsync(JsonSerializer.Serialize(order));
        var line = await _process.StandardOutput.ReadLineAsync().WaitAsync(Limit) ?? throw new InvalidOperationException("A player has ended.");
        var report = JsonSerializer.Deserialize<Report>(line)!;
        return report.Fault is null ? report : throw new InvalidOperationException(report.Fault);
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
