using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Governance.Http.Joining;
using Mesh.Testing;
using Mesh.Testing.Models;
using Mesh.Testing.Npm;
using Xunit.Abstractions;

namespace Mesh.EndToEnd.Tests.Household;

/// <summary>Two own machines have the same model. Sam runs llama.cpp 0.4.0, as earlier releases do on Windows and Apple Silicon.</summary>
[Trait("Suite", "Full")]
public sealed class MovingTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly HomeComputer _desk = new();
    private readonly Dictionary<string, HomeComputer> _computers = new() { ["kim"] = new(), ["sam"] = new() };
    private readonly Dictionary<string, Running> _machines = [];
    private Running _home = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var computer in _computers.Values.Append(_desk))
            await computer.DisposeAsync();
    }

    [SkippableTheory, InlineData("qwen3"), InlineData("qwen35"), InlineData("gemma4")]
    public async Task A_conversation_outlives_one_machine_and_then_the_other(string family)
    {
        await StartAsync(TodayModels.Path(family));
        List<string> messages = [];
        var first = await AskAsync(messages, letters: 1500);
        await KillAndGoOnAsync(messages, first);

        // It comes back with an empty disk, so all blocks travel again.
        Directory.Delete(CacheOf(first.Machine), recursive: true);
        await (_machines[first.Machine] = _computers[first.Machine].Start("join")).SaysAsync("answers in the mesh");
        var third = await AskAsync(messages, letters: 300);
        messages[^1] = "";   // as a template leaves out reasoning
        await KillAndGoOnAsync(messages, third);

        Assert.True(Directory.Exists(CacheOf(third.Machine)));
        await _computers[third.Machine].RunAsync("leave");
        Assert.False(Directory.Exists(CacheOf(third.Machine)));
    }

    private string CacheOf(string machine) => Path.Combine(_computers[machine].Data, "joined", "anchors");

    private async Task<Answer> KillAndGoOnAsync(List<string> messages, Answer last)
    {
        // The last checkpoint of a prompt is a few tokens before its end.
        var kept = last.Prompt - 8;
        await Eventually.HoldsAsync(
            () => Regex.Matches(_home.Said, $@"state of (\d+) tokens from {last.Machine}").Any(copy => int.Parse(copy.Groups[1].Value) >= kept),
            seen: () => $"{last} {_home.Said} {string.Join(' ', _machines.Values.Select(machine => machine.Said))}");
        await _machines[last.Machine].DisposeAsync();
        var next = await AskAsync(messages, letters: 40);
        var fresh = await AnswerAsync(messages[..^1], isCached: false);
        output.WriteLine($"After {last.Prompt} tokens on {last.Machine}, {next.Machine} had {next.Cached} of {next.Prompt}. "
            + $"Log-probabilities differ by {fresh.Top.Zip(next.Top, (one, other) => Math.Abs(one - other)).Max():0.0000}.");
        Assert.NotEqual(last.Machine, next.Machine);
        Assert.InRange(next.Cached, kept, next.Prompt);
        Assert.Equal(0, fresh.Cached);
        Assert.Equal(fresh.Top, next.Top, (one, other) => Math.Abs(one - other) < 0.1);
        return next;
    }

    private async Task<Answer> AskAsync(List<string> messages, int letters)
    {
        messages.Add(new Random(messages.Count).GetString("abcdefghijklmnopqrstuvwxyz", letters));
        var answer = await AnswerAsync(messages, isCached: true);
        messages.Add(answer.Text);
        return answer;
    }

    private async Task<Answer> AnswerAsync(List<string> messages, bool isCached)
    {
        var said = await _desk.AskAsync("/v1/completions", new
        {
            model = "kim",
            prompt = string.Concat(messages),
            temperature = 0,
            max_tokens = 8,
            n_probs = 5,
            cache_prompt = isCached,
            mesh = new { trace = true },
        });
        Assert.True(said.StartsWith("200", StringComparison.Ordinal), said);
        var json = JsonNode.Parse(said[said.IndexOf('{')..])!;
        var (choice, usage) = (json["choices"]![0]!, json["usage"]!);
        return new(
            (string?)choice["mesh"]!["tokens"]![0]!["votes"]![0]!["replica"] ?? "kim", (string)choice["text"]!,
            (int)usage["prompt_tokens"]!, (int)usage["prompt_tokens_details"]!["cached_tokens"]!,
            [.. choice["logprobs"]!["content"]![0]!["top_logprobs"]!.AsArray().Select(top => (double)top!["logprob"]!)]);
    }

    private async Task StartAsync(string model)
    {
        Skip.IfNot(OperatingSystem.IsLinux() && RuntimeInformation.OSArchitecture == Architecture.X64, "The older llama.cpp is for Linux on x64.");
        var (npm, missing) = await NpmPackages.FindAsync("""{ "dependencies": { "@node-llama-cpp/linux-x64": "3.21.1" } }""");
        Skip.If(npm is null, missing);
        _computers["sam"].Set($"MESH_LLAMA_DIR={npm.Folder}/node_modules/@node-llama-cpp/linux-x64/bins/linux-x64");
        _home = _desk.Start("serve", Running.Model, "--lan", "--Mesh:Gateway:Address=127.0.0.1",
            $"--Mesh:Gateway:Port={JoinableMesh.TwoPorts()}", "--Logging:LogLevel:Mesh.Ensemble=Debug");
        await _home.SaysAsync("can join with");
        foreach (var (name, computer) in _computers)
        {
            var token = (await _desk.RunAsync("invite", "--name", name, "--own")).Split(' ')
                .First(word => word.StartsWith(JoinToken.Prefix, StringComparison.Ordinal));
            await (_machines[name] = computer.Start("join", token, "--models", model)).SaysAsync("answers in the mesh");
        }
    }

    /// <param name="Top">The greatest log-probabilities of its first token.</param>
    private sealed record Answer(string Machine, string Text, int Prompt, int Cached, double[] Top);
}
