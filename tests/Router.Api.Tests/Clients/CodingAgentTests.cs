using Mesh.Contracts.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Inference.Tokenizer;
using Mesh.Platform.Keys;
using Mesh.Platform.Processes;
using Mesh.Testing.Models;
using Mesh.Testing.Npm;
using Mesh.Testing.Tools;
using Mesh.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Router.Api.Tests.Clients;

/// <summary>
/// Coding agents from npm, unchanged, started by <c>mesh launch</c> against the router with a real chat template.
/// No model that fits a test can drive an agent, so the answers are scripted.
/// They follow from the prompt, and each token must pass the grammar of the agent's own tools.
/// </summary>
[Trait("Suite", "Full")]
public sealed class CodingAgentTests
{
    [SkippableTheory]
    [InlineData("codex", "qwen3", """{"name": "exec_command", "arguments": {"cmd": "cat word.txt"}}""")]
    [InlineData("codex", "gemma3", """{"name": "exec_command", "arguments": {"cmd": "cat word.txt"}}""")]
    [InlineData("opencode", "qwq", """{"name": "bash", "arguments": {"command": "cat word.txt"}}""")]
    [InlineData("opencode2", "qwq", """{"name": "shell", "arguments": {"command": "cat word.txt"}}""")]
    [InlineData("claude", "qwen3.5", "<function=Bash>\n<parameter=command>\ncat word.txt\n</parameter>\n</function>")]
    public async Task An_agent_calls_a_tool_and_takes_a_second_turn_from_the_same_start(string agent, string template, string call)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "Network namespaces need Linux.");
        using var model = new TemplateModel(SharedTemplates.Read(template));
        var (packages, missing) = await NpmPackages.FindAsync(await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Clients", "agents.json")));
        Skip.If(packages is null, missing);
        var experts = new ScriptedWorkers { ModelPath = model.Experts.ModelPath, Fingerprint = model.Tokenizer.Fingerprint, ContextLength = 131_072 };
        experts.Put("alpha", ExpertState.Ready);
        var reader = new FileReader(model.Tokenizer, $"<tool_call>\n{call}\n</tool_call>");
        using var keys = new TemporaryKeys(ApiKeyRole.User);
        await using var router = await RouterHost.StartToysAsync(
            experts, builder => builder.Services.AddSingleton<TokenLoopFactory>((_, _) => reader), $"--Mesh:ApiKeysFile={keys.File}");

        var (results, output) = await NpmScript.RunAsync(packages!, "agents.mjs", ("MESH_URL", router.Address.ToString()), ("MESH_AGENT", agent),
            ("MESH_KEY", keys.Key), ("MESH_DOTNET", ChildRun.Dotnet), ("MESH_DLL", Path.Combine(AppContext.BaseDirectory, "mesh.dll")));

        Assert.True(results.Count == 4 && results.Values.All(error => error is null), output);
        Assert.Equal(3, reader.Prompts.Count);
        // What the prompt cache needs: each prompt begins with nearly all of the one before.
        foreach (var (before, after) in reader.Prompts.Zip(reader.Prompts.Skip(1)))
            Assert.StartsWith(before[..^200], after);
    }

    [SkippableFact]
    public async Task Claude_Codes_WebSearch_brings_the_results_of_the_meshs_search_to_its_model()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "Network namespaces need Linux.");
        using var model = new TemplateModel(SharedTemplates.Read("qwen3"));
        var (packages, missing) = await NpmPackages.FindAsync(await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Clients", "agents.json")));
        Skip.If(packages is null, missing);
        var experts = new ScriptedWorkers { ModelPath = model.Experts.ModelPath, Fingerprint = model.Tokenizer.Fingerprint, ContextLength = 131_072 };
        experts.Put("alpha", ExpertState.Ready);
        var searcher = new Searcher(model.Tokenizer);
        using var keys = new TemporaryKeys(ApiKeyRole.User);
        await using var search = await StandInSearxng.StartAsync();
        await using var router = await RouterHost.StartToysAsync(experts, builder => builder.Services.AddSingleton<TokenLoopFactory>((_, _) => searcher),
            $"--Mesh:ApiKeysFile={keys.File}", $"--Mesh:Tools:Search={search.Url}");

        var (results, output) = await NpmScript.RunAsync(packages!, "agents.mjs", ("MESH_URL", router.Address.ToString()), ("MESH_AGENT", "claude"),
            ("MESH_SEARCH", "1"), ("MESH_KEY", keys.Key), ("MESH_DOTNET", ChildRun.Dotnet), ("MESH_DLL", Path.Combine(AppContext.BaseDirectory, "mesh.dll")));

        Assert.True(results.Count == 3 && results.Values.All(error => error is null), output + string.Concat(searcher.LastPrompt.TakeLast(2000)));
        Assert.Equal("capital of Italy", search.Queries.Single());
        Assert.Contains("https://example.org/rome", searcher.LastPrompt);
    }

    /// <summary>Is both the agent's model, and the one that its search asks.</summary>
    private sealed class Searcher(ModelTokenizer tokenizer) : ITokenLoop
    {
        private const string Found = "The seat is Rome [1].", Arguments = """ "arguments": {"query": "capital of Italy"}}""" + "\n</tool_call>";

        private int _turns;

        public string LastPrompt { get; private set; } = "";

        public IAsyncEnumerable<TokenEvent> RunAsync(GenerationRequest request, CancellationToken cancellationToken = default)
        {
            var prompt = tokenizer.Decode(request.Prompt.Span);
            LastPrompt = request.Constraint is null ? LastPrompt : prompt;
            var answer = request.Constraint is null ? "A title"
                : ++_turns > 6 ? "I give up."
                : prompt.Contains(Found) ? "It is Rome."
                : prompt.Contains("Rome is the capital of Italy.") ? Found
                : $"<tool_call>\n{{\"name\": \"{(prompt.Contains("\"web_search\"") ? "web_search" : "WebSearch")}\",{Arguments}";
            return new ScriptedLoop { Tokens = tokenizer.Encode(answer) }.RunAsync(request, cancellationToken);
        }
    }

    /// <summary>Calls the tool until the prompt has what the file says.</summary>
    private sealed class FileReader(ModelTokenizer tokenizer, string call) : ITokenLoop
    {
        /// <summary>Of the requests with tools. Agents also ask for titles.</summary>
        public List<string> Prompts { get; } = [];

        public IAsyncEnumerable<TokenEvent> RunAsync(GenerationRequest request, CancellationToken cancellationToken = default)
        {
            if (request.Constraint is null)
                return new ScriptedLoop { Answer = "A title" }.RunAsync(request, cancellationToken);
            var prompt = tokenizer.Decode(request.Prompt.Span);
            Prompts.Add(prompt);
            var answer = !prompt.Contains("The word is heron.") ? call : prompt.Contains("It says heron.") && prompt.Contains("And once more?") ? "Still heron." : "It says heron.";
            var tokens = tokenizer.Encode(prompt.EndsWith("<think>\n", StringComparison.Ordinal) ? "I see.\n</think>\n\n" + answer : answer);
            foreach (var token in tokens)
            {
                Assert.True(request.Constraint.Allows(token), $"The grammar refuses '{tokenizer.Decode([token])}'.");
                request.Constraint.Accept(token);
            }
            return new ScriptedLoop { Tokens = tokens }.RunAsync(request, cancellationToken);
        }
    }
}
