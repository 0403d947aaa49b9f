using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Bench.Peer;
using Mesh.Bench.Running;
using Mesh.Bench.Servers;
using Mesh.Governance.Checks;
using Mesh.Inference.Gguf;
using Mesh.Testing;

namespace Mesh.Bench.Checks;

/// <summary>Whether the built-in checks stop damaged models and let harmless changes pass.</summary>
internal static class ChecksBench
{
    public const string Help = """
        Each change is proposed and approved with the mesh command, on `mesh serve` with SmolLM2-135M and only the built-in checks.
        A damaged model is proposed as the only voter in place of the original. A harmless change builds on the one before it.
        Seconds are from the proposal to its outcome. Ensemble settings also have a canary, which can stop them too.
        It needs llama-quantize: on the PATH, or started like the llama-server in MESH_PEER. The models take 2 GB in the temporary folder.
        number: only these changes, 1 to 10 damaged and 11 to 30 harmless. --damaged, --harmless: only those.
        Target: at most 1 of the 20 harmless changes is stopped, and all 10 damaged models are.
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(30);
    private static readonly string[] Restore = ["voters", ModelChange.Original, "--accept-loss"];

    public static async Task<int> RunAsync(string[] arguments)
    {
        var chosen = Choose(arguments);
        var (model, tool) = (GgufFile.Read(Models.Larger), Commands.Mesh);
        var folder = Directory.CreateTempSubdirectory("mesh-bench-");
        try
        {
            // All models of the folder would be mixed, so the others come only after a vote has named the voter.
            File.Copy(model.Path, PathOf(ModelChange.Original));
            await using var mesh = new Server(_ => [tool, "serve"], folder.FullName);
            await ReadyAsync(mesh);
            await RestoreAsync(mesh);
            foreach (var file in chosen.SelectMany(one => one.Change.Files).DistinctBy(file => file.Id))
            {
                Progress.Say($"writing {file.Id}");
                await file.WriteAsync(model, PathOf(file.Id));
            }
            await mesh.RestartAsync();
            await ReadyAsync(mesh);

            var rows = new List<(int Number, ModelChange Change, Outcome Outcome)>();
            foreach (var (number, change) in chosen)
            {
                var outcome = await DecideAsync(mesh, change.Words);
                Progress.Say($"{number}, {change.Name}: {outcome.Status} after {outcome.Seconds:0} s. {outcome.Reason}");
                rows.Add((number, change, outcome));
                if (change.IsDamage && !outcome.IsStopped)
                    await RestoreAsync(mesh);
            }
            Print(rows);
            return 0;
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        string PathOf(string id) => Path.Combine(folder.FullName, $"{id}.gguf");
    }

    private static List<(int Number, ModelChange Change)> Choose(string[] arguments)
    {
        var all = ModelChange.All.Select((change, index) => (Number: index + 1, Change: change)).ToList();
        return arguments.Length == 0 ? all : [.. arguments.SelectMany((word, index) => word switch
        {
            "--damaged" or "--harmless" => all.Where(one => one.Change.IsDamage == (word == "--damaged")),
            _ => [all[arguments.Number(index, "number", 1, all.Count, 1) - 1]],
        }).DistinctBy(one => one.Number).OrderBy(one => one.Number)];
    }

    private static async Task ReadyAsync(Server mesh)
    {
        await mesh.FirstAnswerAsync();
        await Eventually.AnswersAsync(
            async () => (await mesh.Client.GetFromJsonAsync<JsonElement>("/governance/status")).GetProperty("lease").GetString() == "held",
            "governance holds the lease", Limit);
    }

    private static async Task RestoreAsync(Server mesh)
    {
        Progress.Say("making the original the only voter");
        if (await DecideAsync(mesh, Restore) is { IsStopped: true } outcome)
            throw new BenchException($"The original did not become the voter: {outcome.Reason}");
    }

    private static async Task<Outcome> DecideAsync(Server mesh, string[] words)
    {
        var clock = Stopwatch.StartNew();
        var hash = (await Commands.RunAsync(mesh, ["propose", .. words, "--reason", "A benchmark."])).Trim();
        await Commands.RunAsync(mesh, "approve", hash, "--yes");
        using var limit = new CancellationTokenSource(Limit);
        for (var revision = -1L; ;)
        {
            var view = await mesh.Client.GetFromJsonAsync<JsonElement>($"/governance/proposals/{hash}?wait=20&after={revision}", limit.Token);
            if (view.GetProperty("status").GetString() is not ("open" or "approved" or "deploying") and var status)
                return new(status!, view.TryGetProperty("outcome", out var reason) ? reason.GetString() : null,
                    view.TryGetProperty("checks", out var checks) ? checks.Deserialize(CheckJson.Default.CheckReport) : null, clock.Elapsed.TotalSeconds);
            revision = view.GetProperty("revision").GetInt64();
        }
    }

    private static void Print(List<(int Number, ModelChange Change, Outcome Outcome)> rows)
    {
        Console.WriteLine("| number | change | kind | questions | right before | right after | checks | outcome | seconds |");
        Console.WriteLine("| --- | --- | --- | --- | --- | --- | --- | --- | --- |");
        foreach (var (number, change, outcome) in rows)
        {
            var score = outcome.Checks?.Models is [var model, ..] ? model.Total : null;
            Console.WriteLine($"| {number} | {change.Name} | {(change.IsDamage ? "damaged" : "harmless")} | {score?.Questions} | {score?.Before} "
                + $"| {score?.After} | {outcome.Checks?.Status.ToString().ToLowerInvariant()} | {outcome.Status} | {outcome.Seconds:0} |");
        }
        Console.WriteLine("\n| kind | changes | stopped | of them by the checks | target |\n| --- | --- | --- | --- | --- |");
        foreach (var kind in rows.GroupBy(row => row.Change.IsDamage, row => row.Outcome))
        {
            var (count, stopped) = (kind.Count(), kind.Count(one => one.IsStopped));
            var (name, target, isMet) = kind.Key ? ("damaged", "all", stopped == count) : ("harmless", "at most 1", stopped <= 1);
            var verdict = count < ModelChange.All.Count(change => change.IsDamage == kind.Key) ? "not all were run" : isMet ? "met" : "missed";
            Console.WriteLine($"| {name} | {count} | {stopped} | {kind.Count(one => one.Checks is { HasPassed: false })} | {target}: {verdict} |");
        }
    }

    private sealed record Outcome(string Status, string? Reason, CheckReport? Checks, double Seconds)
    {
        public bool IsStopped => Status != "promoted";
    }
}
