using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Evaluation;
using Mesh.Evaluation.Questions;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Platform.Files;
using Mesh.Templates;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Tool.Tests.Training;

/// <summary><c>mesh train gate --questions</c> on two of the embedded experts.</summary>
public sealed class QuestionTrainingTests : IDisposable
{
    private static readonly string[] Words = ["river", "stone", "apple", "winter", "horse", "garden", "music", "window", "bread", "mountain", "candle", "letter"];
    private static readonly string[] Sums = [.. Words.Select((_, i) => Line("arithmetic", $"What is {17 * i} + {5 + i}?"))];
    private static readonly string[] Talk = [.. Words.Select(word => Line("general", $"Tell me about a {word}."))];

    private readonly TemporaryFolder _folder = new();

    private string Gate => Path.Combine(_folder.Path, "gate.json");

    [Fact, Trait("Suite", "Full")]
    public async Task The_gate_that_is_written_knows_who_answers_a_new_question()
    {
        var ran = await TrainAsync([.. Sums, "", .. Talk, .. Sums], "--reader", "generalist", "--out", Gate);
        Assert.True(ran.Code == 0, ran.Error);
        Assert.Contains("No expert is named after general: these questions go to the reader, generalist.", ran.Error);
        Assert.Matches(@"\| arithmetic +\| +arithmetic \| +12 \| +3 \| +100.0 %", ran.Output);
        var gate = GateModel.Load(Gate, TextFile.Read);
        using var tokenizer = ModelTokenizer.Load(Samples.Model("generalist"));
        await using var reader = await LlamaExpert.LoadAsync(Spec("generalist"), new(), NullLogger.Instance);
        Assert.Equal((tokenizer.Fingerprint, "generalist", 0), (gate.Tokenizer, gate.Question!.Reader, gate.VocabularySize));
        foreach (var (question, expert) in new[] { ("What is 8 + 93?", "arithmetic"), ("Tell me about a ship.", "generalist") })
            Assert.Equal(expert, gate.Experts.MaxBy(gate.Read(await reader.LastStateAsync(QuestionPrompt.Encode(tokenizer, question))).Of));
    }

    [Fact]
    public async Task What_cannot_give_a_gate_is_refused_with_the_reason_and_nothing_is_written()
    {
        string[] all = [.. Sums, .. Talk], good = ["--reader", "generalist", "--out", Gate];
        await RefusedAsync("--out", all, "--reader", "generalist");
        await RefusedAsync("a folder that exists", all, "--out", Path.Combine(_folder.Path, "absent", "gate.json"));
        await RefusedAsync("2 experts have no adapters", all, "--out", Gate);
        await RefusedAsync("no expert 'nobody'", all, "--out", Gate, "--reader", "nobody");
        await RefusedAsync("--epochs cannot be used with --questions", all, [.. good, "--epochs", "2"]);
        await RefusedAsync("'arithmetic' has 0", Talk, good);
        await RefusedAsync("'generalist' has 9", [.. Sums, .. Talk[..9], .. Talk[..9]], good);
        foreach (var line in new[] { "{", "null", """{"domain": "general"}""", """{"domain": 3, "question": "Why?"}""", Line("general", " ") })
            await RefusedAsync("line 2 is not a valid question", [Sums[0], line], good);
        Assert.False(File.Exists(Gate));
    }

    [Fact]
    public void The_member_without_adapters_reads()
    {
        var branch = Spec("generalist") with { Id = ExpertId.Parse("branch"), Adapters = [new("branch.gguf")] };
        var members = Members.Of([branch, Spec("generalist")], reader: null);
        Assert.Equal((0, 1, 1), (members.NumberOf("branch"), members.NumberOf("generalist"), members.NumberOf("general")));
    }

    [Fact]
    public void Experts_of_another_shape_share_no_base()
    {
        var bytes = File.ReadAllBytes(Samples.Model("unix"));
        var key = "llama.block_count"u8;
        bytes[bytes.AsSpan().IndexOf(key) + key.Length + sizeof(int)]--;
        var other = Spec("unix") with { ModelPath = Path.Combine(_folder.Path, "unix.gguf") };
        File.WriteAllBytes(other.ModelPath, bytes);
        Assert.Matches("share no base.*4 layers.*3 layers", Assert.Throws<EvaluationException>(() => Members.Of([Spec("generalist"), other], "generalist")).Message);
    }

    public void Dispose() => _folder.Dispose();

    private static ExpertSpec Spec(string name) => new() { Id = ExpertId.Parse(name), ModelPath = Samples.Model(name), Threads = 1 };

    private static string Line(string domain, string question) => JsonSerializer.Serialize(new { domain, question, labelled_by = "program" });

    private async Task RefusedAsync(string reason, string[] lines, params string[] options)
    {
        var ran = await TrainAsync(lines, options);
        Assert.Equal((ExitCode.Usage, ""), (ran.Code, ran.Output));
        Assert.Contains(reason, ran.Error);
    }

    private Task<Ran> TrainAsync(string[] lines, params string[] options) => new CommandLine("", _folder.Path).RunAsync([
        "train", "gate", "--models", $"{Samples.Model("arithmetic")};{Samples.Model("generalist")}", "--questions", _folder.Write("questions.jsonl", string.Join('\n', lines)),
        .. options]);
}
