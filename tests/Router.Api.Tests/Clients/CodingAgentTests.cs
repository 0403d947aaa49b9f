using Mesh.Contracts.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Inference.Tokenizer;
using Mesh.Platform.Keys;
using Mesh.Platform.Processes;
using Mesh.Testing.Models;
using Mesh.Testing.Npm;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Workers;

namespace Router.Api.Tests.Clients;

/// <summary>
/// Coding agents from npm, unchanged, started by <c>mesh launch</c> against the router with a real chat template.
/// No model that fits a test can drive an agent, so the answers are scripted.
/// They follow from the prompt, and each token must pass the grammar of the agent's own tools.
/// </summary>
[Trait("Tier", "Full")]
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
