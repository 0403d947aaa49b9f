using System.Text.Json;
using Mesh.Bench.Running;

namespace Mesh.Bench.Peer;

/// <summary>What a mesh costs while nobody asks it, by the number of its experts.</summary>
internal static class IdleBench
{
    public const string Help = """
        Starts the mesh with this many experts on one bundled model, waits until a minute after all are ready, and adds up the CPU time of all processes. Linux only.
        experts: 1 to 1000 each; default 1 and 280. Target: 0.3 % of a core, and nearly the same with many experts.
        """;

    /// <summary>The slowest periodic work, the export of metrics, comes once in this time.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private const int MostSecondsOfLoading = 600;

    public static async Task<int> RunAsync(string[] arguments)
    {
        int[] counts = arguments.Length > 0 ? [.. arguments.Select((_, i) => arguments.Number(i, "experts", 1, 1000, 1))] : [1, 280];
        await Server.BuildAsync();
        // The agent works on every full hour. That is no idle load, and would fall into some windows.
        Environment.SetEnvironmentVariable("Mesh__SelfPrompt__Interval", "00:00:00");
        Console.WriteLine("| experts | idle, % of a core | private memory, MB |\n| --- | --- | --- |");
        var catalogue = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():N}.json");
        try
        {
            foreach (var count in counts)
            {
                var experts = Enumerable.Range(0, count).Select(n => new { name = $"e{n}", path = Models.Arithmetic });
                await File.WriteAllTextAsync(catalogue, JsonSerializer.Serialize(new { experts }));
                await MeasureAsync(catalogue, count);
            }
        }
        finally
        {
            File.Delete(catalogue);
        }
        return 0;
    }

    private static async Task MeasureAsync(string catalogue, int count)
    {
        await using var server = new Server(Server.Mesh, catalogue);
        await server.FirstAnswerAsync();
        for (var second = 0; await server.ReadyExpertsAsync() is var ready && ready < count; second++)
            await (second < MostSecondsOfLoading ? Task.Delay(TimeSpan.FromSeconds(1)) : throw new BenchException($"Only {ready} of {count} experts became ready."));
        await Task.Delay(Window);
        var before = server.Use().Seconds;
        await Task.Delay(Window);
        var (megabytes, seconds) = server.Use();
        Console.WriteLine($"| {count} | {100 * (seconds - before) / Window.TotalSeconds:0.0} | {megabytes:0} |");
    }
}
