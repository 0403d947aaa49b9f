using System.Data;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;
using Mesh.Evaluation.Comparison;
using Mesh.Inference.Tokenizer;
using Mesh.Testing;
using Mesh.Tool.Tests.Texts;

namespace Mesh.Tool.Tests.Training;

/// <summary>training/train as a person starts it, on the tiny generalist. What it makes is read by llama.cpp.</summary>
public sealed class TrainScriptTests : IDisposable
{
    private const string Python = "/usr/bin/python3";

    /// <summary>SmolLM2's template adds it, so most steps have it. That of the tiny experts adds none.</summary>
    private const string SystemText = "You are a helpful AI assistant named SmolLM, trained by Hugging Face";

    private static readonly string Folder = Path.Combine(Samples.Root, "training"), Base = Samples.Model("generalist");

    private static readonly (string Question, string Answer)[] Shop = [("When do you open?", "One day."), ("Who bakes the bread?", "The king."), ("Do you take cards?", "No.")];

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>Without AMX the products are plain loops, as on most processors.</summary>
    [SkippableTheory]
    [Trait("Suite", "Full")]
    [InlineData("")]
    [InlineData("-U__AMX_BF16__")]
    public async Task A_branch_learns_ones_own_answers(string compiler)
    {
        var texts = Path.Combine(_folder.Path, "shop.jsonl");
        await File.WriteAllTextAsync(texts, string.Join("\r\n", Shop.Select(e => $$"""{"question": "{{e.Question}}", "answer": "{{e.Answer}}"}""")), Encoding.Unicode);
        var (code, said) = await RunAsync([$"CXXFLAGS={compiler}", Path.Combine(Folder, "train"), "shop", "--texts", texts, "--base", Base, "--out", _folder.Path]);
        Assert.True(code == 0, said);
        Assert.Contains("shop: step 100 of 100", said);

        using var tokenizer = ModelTokenizer.Load(Base);
        var prompts = Shop.Select(example => tokenizer.EncodeChat([new("system", SystemText), new("user", example.Question)]));
        var spec = new ExpertSpec { Id = ExpertId.Parse("shop"), ModelPath = Base, Adapters = [new(Path.Combine(_folder.Path, "shop.gguf"))] };
        var answerer = new Answerer(tokenizer, 24, [.. prompts.Select(p => new Exchange(Samples.Text("shop", 0, [.. p]), p.Length))]);
        var replies = await answerer.RunAsync(spec, new(cache: null), () => { }, default);
        Assert.Equal(Shop.Select(example => example.Answer), replies.Select(reply => reply.Text));
    }

    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData("""{"question": "Why?"}""", "shop", "line 1 is not a valid example")]
    [InlineData("", "shop", "has no example")]
    [InlineData("""{"question": "Why?", "answer": "So."}""", "unix", "one new name")]
    [InlineData("""{"question": "Why?", "answer": "So."}""", "shop", "is not a GGUF file")]
    public async Task Wrong_input_is_refused_with_its_cause(string texts, string name, string cause)
    {
        var path = _folder.Write("texts.jsonl", texts);
        var (code, said) = await RunAsync([Path.Combine(Folder, "train"), name, "--texts", path, "--base", path, "--out", _folder.Path]);
        Assert.Equal(2, code);
        Assert.Contains(cause, said);
        Assert.DoesNotContain("Traceback", said);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_shipped_adapter_is_retrained_into_the_current_folder()
    {
        var (code, said) = await RunAsync(["-C", _folder.Path, Path.Combine(Folder, "train"), "arithmetic", "--base", Base, "--steps", "1"]);
        Assert.True(code == 0, said);
        Assert.True(File.Exists(Path.Combine(_folder.Path, "arithmetic.gguf")), said);
    }

    [SkippableFact]
    public async Task Examples_are_read_and_refused_as_the_mesh_tool_does_it()
    {
        const string Program = """
            import sys, texts
            for path in sys.argv[1:]:
                try:
                    print([(e.text('question'), e.text('answer', True)) for e in texts.entries(path, 'example', '{}')])
                except texts.Problem as fault:
                    print(str(fault).replace(path, 'F'))
            """;
        (string Text, string Said)[] files =
        [
            .. JsonLinesTests.Readable.Cast<object[]>().Select(row => ((string)row[0], "[('a,]', '2'), ('b', '2')]")),
            .. JsonLinesTests.Mistakes.Cast<object[]>().Select(row => (JsonLinesTests.Around((string)row[0]), $"'F', line 3 is not a valid example: {row[1]}")),
        ];
        string[] paths = [.. files.Select((_, i) => Path.Combine(_folder.Path, $"{i}.jsonl"))];
        foreach (var (path, file) in paths.Zip(files))
            await File.WriteAllTextAsync(path, file.Text, Encoding.Unicode);
        var (code, said) = await RunAsync([$"PYTHONPATH={Folder}", Python, "-B", "-c", Program, .. paths]);
        Assert.True(code == 0, said);
        Assert.All(files.Zip(said.Split('\n')), pair => Assert.StartsWith(pair.First.Said, pair.Second));
    }

    [SkippableFact]
    public async Task Every_step_and_result_that_the_arithmetic_branch_learns_is_true()
    {
        const string Program = "import json, random; from fields import arithmetic as a; e = a.examples(random.Random(7)); print(json.dumps([next(e).answer for _ in range(500)]))";
        var (code, said) = await RunAsync([$"PYTHONPATH={Folder}", Python, "-B", "-c", Program]);
        Assert.True(code == 0, said);
        using var calculator = new DataTable();
        foreach (var answer in JsonSerializer.Deserialize<string[]>(said)!)
        {
            var task = Regex.Match(answer, @"^(\d+ . (\d+)).* Answer: (-?\d+)(?: remainder (\d+))?$").Groups;
            Assert.Equal(Value(task[3].Value) + (task[4].Success ? Value($"{task[4]}/{task[2]}") : 0), Value(task[1].Value), 9);
            foreach (var step in Regex.Matches(answer, @"\d[\d+×-]*(=[\d+]+)+(?=[,.])").Select(match => match.Value))
                Assert.Single(step.Split('=').Select(Value).Distinct());
        }

        double Value(string term) => Convert.ToDouble(calculator.Compute(term.Replace('×', '*'), null), CultureInfo.InvariantCulture);
    }

    /// <param name="command">As for env: variables, then the program.</param>
    private static async Task<(int Code, string Said)> RunAsync(string[] command)
    {
        string[] needed = ["/usr/bin/g++", "/usr/lib/python3/dist-packages/numpy", "/usr/lib/python3/dist-packages/regex"];
        Skip.IfNot(needed.All(Path.Exists), "Needs Debian's g++, python3-numpy and python3-regex.");
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        using var process = Process.Start(new ProcessStartInfo("env", command) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        using var kill = deadline.Token.Register(() => process.Kill(entireProcessTree: true));
        var (output, error) = (process.StandardOutput.ReadToEndAsync(deadline.Token), process.StandardError.ReadToEndAsync(deadline.Token));
        await process.WaitForExitAsync(deadline.Token);
        return (process.ExitCode, await output + await error);
    }
}
