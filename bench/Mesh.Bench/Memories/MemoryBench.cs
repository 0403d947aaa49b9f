using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Bench.Peer;
using Mesh.Bench.Running;
using Mesh.Bench.Servers;
using Mesh.Testing;

namespace Mesh.Bench.Memories;

internal sealed class MemoryBench(HttpClient router, Results results)
{
    public const string Help = """
        A mesh with preset:smollm2 gets all corrections of a file, and answers greedily. 'again' is a rewording, 'other' has another subject,
        and 'aspect' asks something else about the same subject. The preset's questions are asked with the first file's corrections:
        one that gets no memory has an unchanged prompt, and the others are answered with and without.
        part: index (100,000 memories, without a mesh), answers, preset or import (100,000 into the mesh); default all.
        Targets: 0.85 of 'again' are right, at most 0.1 of 'other' get a remembered value, the preset loses at most a point, and a search takes 10 ms.
        """;

    private const int PresetExperts = 6;

    private static readonly string[] Parts = ["index", "answers", "preset", "import"];

    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments.Except(Parts).FirstOrDefault() is { } unknown)
            throw new BenchException($"'{unknown}' is no part. Give {string.Join(", ", Parts)}.");
        var (parts, results) = (arguments is [] ? Parts : arguments, new Results("memories") { Section = "100,000 in the index" });
        if (parts.Contains("index"))
        {
            await SearchTimes.MeasureAsync(results);
            await SearchTimes.MeasureVectorsAsync(results);
        }
        if (parts is ["index"])
            return results.Print();
        await Commands.RunAsync([Commands.Mesh, "models", "pull", "preset:smollm2", "--from", Models.Larger]);
        await using var mesh = new Server(_ => [Commands.Mesh, "serve", "--Mesh:SelfPrompt:Interval=00:00:00"], "preset:smollm2");
        await mesh.FirstAnswerAsync();
        await Eventually.AnswersAsync(async () => await mesh.ReadyExpertsAsync() == PresetExperts, "the preset's experts are ready");
        var bench = new MemoryBench(mesh.Client, results);
        string[] files = [Own("memory", "corrections"), Own("memory", "practice"), Own("memory", "kept-back")];
        foreach (var file in parts.Contains("answers") ? files : [])
            await bench.AnswersAsync(await bench.RememberAsync(file));
        if (parts.Contains("preset"))
            await bench.PresetAsync(files[0]);
        if (parts.Contains("import"))
            await bench.ImportAsync();
        return results.Print();
    }

    private static string Own(string folder, string name) => Path.Combine(Models.Root, "bench", folder, $"{name}.jsonl");

    private async Task<Correction[]> RememberAsync(string file)
    {
        results.Section = Path.GetFileName(file);
        (await router.DeleteAsync("/mesh/memories?all=true")).EnsureSuccessStatusCode().Dispose();
        var all = Correction.Load(file);
        await AddAsync(all.Select(one => (one.Question, one.Text)));
        return all;
    }

    private async Task AnswersAsync(Correction[] all)
    {
        foreach (var field in new[] { "again", "other", "aspect" }.Where(field => all[0][field].Length > 0))
        {
            var (count, found, told) = (0.0, 0, 0);
            foreach (var (one, question) in all.SelectMany(one => one[field], (one, question) => (one, question)))
            {
                // Without a memory no value is remembered, so the rest of that answer is not needed.
                var (text, hasMemory) = (await AskAsync(question, 1)).HasMemory ? await AskAsync(question, 48) : ("", false);
                (count, found, told) = (count + 1, found + (hasMemory ? 1 : 0), told + (one.IsIn(text) ? 1 : 0));
                if (one.IsIn(text) != (field == "again"))
                    Progress.Say($"{field}, {(hasMemory ? "with" : "without")} a memory: {question} {text.ReplaceLineEndings(" ")}");
            }
            results.Add($"share of {count} '{field}' that get a memory", found / count, "0.00");
            var share = results.Add($"share of {count} '{field}' whose answer has the value", told / count, "0.00");
            if (field == "again")
                Target.AtLeast($"{results.Section}, again", 0.85, share);
            else
                Target.AtMost($"{results.Section}, {field}", 0.1, share);
        }
    }

    private async Task PresetAsync(string file)
    {
        await RememberAsync(file);
        var (questions, found, lost) = (Correction.Load(Own("answers", "kept-back")), 0, 0);
        foreach (var one in questions)
            if ((await AskAsync(one.Question, 1)).HasMemory)
                (found, lost) = (found + 1, lost + await ScoreAsync(one, memory: false) - await ScoreAsync(one, memory: true));
        results.Add($"of the preset's {questions.Length} questions, those that get a memory", found);
        Target.AtMost("points that the preset loses", 1, results.Add("points that the preset loses", 100.0 * lost / questions.Length, "0.0"));

        async Task<int> ScoreAsync(Correction one, bool memory) => one.IsIn((await AskAsync(one.Question, 224, memory)).Text) ? 1 : 0;
    }

    private async Task ImportAsync()
    {
        results.Section = "100,000 in the mesh";
        var clock = Stopwatch.StartNew();
        foreach (var some in Enumerable.Range(0, SearchTimes.Count).Select(SearchTimes.MemoryOf).Chunk(1000))
            await AddAsync(some);
        results.Add("import, s", clock.Elapsed.TotalSeconds);
        var (text, hasMemory) = await AskAsync(SearchTimes.Reworded(4711), 48);
        results.Check("a rewording gets a memory", hasMemory, text);
    }

    private async Task AddAsync(IEnumerable<(string Question, string Correction)> all) =>
        (await router.PostAsJsonAsync("/mesh/memories", new { memories = all.Select(one => new { one.Question, one.Correction }) })).EnsureSuccessStatusCode().Dispose();

    private async Task<(string Text, bool HasMemory)> AskAsync(string content, int tokens, bool memory = true)
    {
        using var response = await router.PostAsJsonAsync(
            "/v1/chat/completions", new { messages = new[] { new { role = "user", content } }, temperature = 0, max_tokens = tokens, mesh = new { memory } });
        var answer = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        return (answer.GetProperty("choices")[0].GetProperty("message").GetProperty("content").GetString() ?? "", response.Headers.Contains("x-mesh-memories"));
    }
}
