using Mesh.Contracts.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Testing;

namespace Router.Api.Tests.Protocols.Ollama;

public sealed class ShownSetupTests
{
    [Fact]
    public async Task A_plain_model_shows_its_context_its_stop_and_its_template_unchanged()
    {
        await using var router = await RouterHost.SharedAsync();
        var shown = await router.AskAsync("/api/show", new { model = "alpha" });
        Assert.Equal(ScriptedWorkers.Tokenizer.ChatTemplate, shown.Text("template"));
        Assert.Matches("^num_ctx +512\nstop +\"<.+>\"", shown.Text("parameters"));
        Assert.Contains("\nPARAMETER num_ctx 512\n", shown.Text("modelfile"));
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task The_template_names_the_variables_that_clients_look_for()
    {
        var path = TestData.Family("qwen3");
        using var tokenizer = ModelTokenizer.Load(path);
        var experts = new ScriptedWorkers { ModelPath = path, Fingerprint = tokenizer.Fingerprint, VocabularySize = tokenizer.VocabularySize };
        experts.Put("q", ExpertState.Ready);
        await using var router = await RouterHost.StartAsync(experts);
        var shown = await router.AskAsync("/api/show", new { model = "q" });
        Assert.Equal("{# Supports {{ .Tools }} {{ .ToolCalls }} {{ .Suffix }} {{ .Thinking }} #}" + tokenizer.ChatTemplate, shown.Text("template"));
        Assert.EndsWith(" \"<|im_end|>\"", shown.Text("parameters"));
    }
}
