using System.Text.Json;
using Mesh.Bench.Hosting;
using Mesh.Bench.Running;

namespace Mesh.Bench.Together;

/// <summary>What a LoRA adapter costs.</summary>
internal static class AdapterBench
{
    public const string Help = """
        Starts AppHost with SmolLM2-135M alone and with the arithmetic adapter of preset:smollm2, and asks both in turns. MESH_BENCH_MODEL must be that preset's model.
        rounds: 1 to 50, default 9. Target: the adapter keeps 0.8 of the model's tokens per second.
        """;

    private const int Tokens = 96;

    public static async Task<int> RunAsync(string[] arguments)
    {
        var rounds = arguments.Number(0, "rounds", 1, 50, 9);
        var path = Models.Larger;
        var adapters = new[] { new { path = Models.Adapter("arithmetic") } };
        var catalogue = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():N}.json");
        await File.WriteAllTextAsync(catalogue, JsonSerializer.Serialize(new { experts = new object[] { new { name = "base", path }, new { name = "adapter", path, adapters } } }));
        try
        {
            await using var mesh = await LiveMesh.StartAsync("embedded", $"--Mesh:Models={catalogue}");
            await LiveMesh.EventuallyAsync(async () => (await mesh.ExpertsAsync()).All(LiveMesh.IsReady), "the experts are ready");
            await mesh.HealthyAsync("governance");
            var vocabulary = (await mesh.ExpertsAsync())[0].GetProperty("model").GetProperty("vocabulary_size").GetInt32();
            var (plain, adapted) = (new TextLoad(mesh.Router, vocabulary, seed: 0, "base"), new TextLoad(mesh.Router, vocabulary, seed: 0, "adapter"));
            var rates = new List<(double Base, double Adapter)>();
            for (var round = 0; round < rounds; round++)
                rates.Add((await plain.TokensPerSecondAsync(Tokens), await adapted.TokensPerSecondAsync(Tokens)));
            var ratio = rates.Select(r => r.Adapter / r.Base).Median();
            Console.WriteLine("| model | base, t/s | with an adapter, t/s | ratio |\n| --- | --- | --- | --- |");
            Console.WriteLine($"| {Path.GetFileName(path)} | {rates.Select(r => r.Base).Median():0} | {rates.Select(r => r.Adapter).Median():0} | {ratio:0.00} |");
            Target.AtLeast("an adapter", 0.8, ratio);
            Target.Print();
            return 0;
        }
        finally
        {
            File.Delete(catalogue);
        }
    }
}
