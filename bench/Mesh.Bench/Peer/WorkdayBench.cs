using Mesh.Bench.Running;
using Figures = System.Collections.Generic.Dictionary<string, (double Seconds, int? Computed)>;

namespace Mesh.Bench.Peer;

/// <summary>Where people with long conversations wait, beside llama-server.</summary>
internal static class WorkdayBench
{
    public const string Help = """
        Each server runs alone on the CPU, once. A long prompt has 1,500 words, or 800 for a model of over 500 MB.
        llama-server runs twice: with its defaults, and tuned for this work with batches of 32 tokens and a slot that is saved and restored.
        It needs llama-server on the PATH, or the command that starts it in MESH_PEER.
        model: GGUF files, or shapes as for `peer`; default MESH_BENCH_MODEL, else SmolLM2 and qwen35-2b.
        --no-build: takes the mesh as last built.
        """;

    private const string NoBuild = "--no-build";
    private const long LargeModel = 500_000_000;

    public static async Task<int> RunAsync(string[] arguments)
    {
        string[] names = [.. arguments.Where(word => word != NoBuild)];
        var isNamed = Environment.GetEnvironmentVariable(Models.Variable) is { Length: > 0 };
        var models = new List<string>();
        foreach (var name in names.Length > 0 ? names : isNamed ? [Models.Larger] : [Models.Larger, FullSize.Hybrid])
            models.Add(await FullSize.ModelAsync(name));
        await PeerServer.CheckAsync(PeerServer.Command);
        if (!arguments.Contains(NoBuild))
            await Server.BuildAsync();
        foreach (var model in models)
            Print(model, await MeasureAsync(model, isMesh: true), await MeasureAsync(model), await MeasureAsync(model, isTuned: true));
        return 0;
    }

    private static async Task<Figures> MeasureAsync(string model, bool isMesh = false, bool isTuned = false)
    {
        Progress.Say($"{Path.GetFileName(model)}: {(isMesh ? "mesh" : isTuned ? "tuned llama-server" : "llama-server")}");
        // Both find the file in the system's cache.
        await using var file = File.OpenRead(model);
        await file.CopyToAsync(Stream.Null);
        var slots = Directory.CreateTempSubdirectory("mesh-bench-");
        string[] tuning = isTuned ? ["-b", "32", "--slot-save-path", slots.FullName] : [];
        try
        {
            await using var server = new Server(port => isMesh
                ? [.. Server.Mesh(port), "--Mesh:Gpu=off"]
                : [.. PeerServer.CommandOf(PeerServer.Command, model, port, gpu: false), .. tuning], model);
            return await new Workday(server, file.Length > LargeModel ? 800 : 1500, isMesh, savesSlots: isTuned).RunAsync();
        }
        finally
        {
            slots.Delete(recursive: true);
        }
    }

    private static void Print(string model, Figures ours, Figures theirs, Figures tuned)
    {
        Console.WriteLine($"| {Path.GetFileName(model)} | mesh, s | llama-server, s | ratio | tuned, s | ratio to tuned "
            + "| mesh, prompt tokens computed | llama-server, prompt tokens computed | tuned, prompt tokens computed | target |\n"
            + "| --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |");
        var reading = ours[Workday.Alone].Seconds;
        Against(Workday.Restarted, 0.1);
        Row(Workday.Unloaded, "the load and a twentieth of the reading", ours[Workday.Load].Seconds + reading / 20);
        Against(Workday.During, 0.2);
        Against(Workday.BesideIdle, 1.03);
        Row(Workday.Alone);
        Row(Workday.Disturbed, "1.15 times alone", 1.15 * reading);
        Row(Workday.Load);
        Row(Workday.Start);
        Row(Workday.WithRestart);
        Console.WriteLine();

        void Against(string figure, double ratio) => Row(figure, $"{ratio}", ratio * theirs[figure].Seconds);

        void Row(string figure, string? target = null, double maxSeconds = 0)
        {
            var (seconds, computed) = ours[figure];
            double? other = theirs.TryGetValue(figure, out var peer) ? peer.Seconds : null;
            double? third = tuned.TryGetValue(figure, out var best) ? best.Seconds : null;
            var verdict = target is null ? "" : $"{target}: {(seconds <= maxSeconds ? "met" : "missed")}";
            Console.WriteLine($"| {figure} | {seconds:0.00} | {other:0.00} | {seconds / other:0.00} | {third:0.00} | {seconds / third:0.00} "
                + $"| {computed} | {peer.Computed} | {best.Computed} | {verdict} |");
        }
    }
}
