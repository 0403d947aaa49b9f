using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Platform.Catalog;
using Mesh.Templates;

namespace Router.Api.Tests.Protocols.Ollama;

[Collection(nameof(OllamaFolder)), Trait("Suite", "Full")]
public sealed class OllamaFolderTests(OllamaFolder folder)
{
    private const string Question = "{'role':'user','content':'What is 20 + 22?'}";

    [SkippableTheory]
    [InlineData("chat", $"'model':'base','messages':[{Question}],'options':{{'temperature':0}}")]
    [InlineData("chat", $"'model':'guide','messages':[{Question}]")]
    [InlineData("chat", $"'model':'GUIDE:latest','messages':[{Question}],'options':{{'num_predict':5}}")]
    [InlineData("chat", $"'model':'guide','messages':[{Question}],'options':{{'num_predict':-1}}")]
    [InlineData("chat", $"'model':'short','messages':[{Question}]")]
    [InlineData("chat", $"'model':'short','messages':[{Question}],'options':{{'stop':[]}}")]
    [InlineData("generate", "'model':'guide','prompt':'What is 20 + 22?'")]
    [InlineData("generate", "'model':'guide','prompt':'What is 20 + 22?','system':'Be brief.'")]
    [InlineData("generate", "'model':'guide','prompt':'20 + 22 =','raw':true")]
    [InlineData("generate", "'model':'worn','prompt':'Hello','system':'Be brief.','options':{'num_predict':1,'temperature':0}")]
    public async Task A_tag_answers_as_in_Ollama(string route, string fields) =>
        await AssertSameAsync(client => client.OneAsync(route, $"{{{fields},'stream':false}}"), "prompt_eval_count", "done_reason", "message/content", "response");

    [SkippableFact]
    public async Task A_Modelfile_applies_on_the_other_APIs_and_where_tokens_are_counted()
    {
        var expected = (await folder.Ollama.Client.OneAsync("chat", $"{{'model':'guide','messages':[{Question}],'stream':false}}")).Text("prompt_eval_count");
        var request = new { model = "guide", messages = new[] { new { role = "user", content = "What is 20 + 22?" } } };

        var answer = await folder.Mesh.AskAsync("/v1/chat/completions", request);

        Assert.Equal((expected, "3"), (answer.Text("usage/prompt_tokens"), answer.Text("usage/completion_tokens")));
        Assert.Equal(expected, (await folder.Mesh.AskAsync("/v1/messages/count_tokens", request)).Text("input_tokens"));
        Assert.Equal(expected, (await folder.Mesh.AskAsync("/v1/tokenize", request)).Text("count"));
        Assert.Contains("clocks", (await folder.Mesh.AskAsync("/apply-template", request)).Text("prompt"));
        Assert.Contains("guide:latest", await folder.Mesh.Client.NamesAsync("ps"));
    }

    [SkippableFact]
    public async Task A_conversation_is_truncated_to_the_Modelfiles_context_unless_the_request_names_one()
    {
        var messages = string.Concat(Enumerable.Repeat(Question + ",{'role':'assistant','content':'42'},", 6)) + Question;

        Assert.InRange(await CountAsync(""), 1, 96);
        Assert.InRange(await CountAsync("'num_ctx':4096"), 97, 4096);

        async Task<int> CountAsync(string options) => (await folder.Mesh.Client.OneAsync(
            "chat", $"{{'model':'short','messages':[{messages}],'stream':false,'options':{{{options}}}}}")).GetProperty("prompt_eval_count").GetInt32();
    }

    [SkippableFact]
    public async Task Tags_of_one_file_are_one_expert_whose_notes_say_what_does_not_apply()
    {
        var notes = (await folder.Mesh.ExpertsAsync()).ToDictionary(expert => expert.Text("name"), expert => expert.Text("notes"));

        Assert.Contains("num_batch", notes["base:latest"]);
        Assert.DoesNotContain("guide:latest", notes.Keys);
        Assert.Equal("[]", notes["worn:latest"]);
        Assert.Contains("ChatML", notes["young:latest"]);
    }

    [SkippableTheory, InlineData("base"), InlineData("guide"), InlineData("worn")]
    public async Task A_tag_is_listed_and_shown_as_in_Ollama(string name)
    {
        await AssertSameAsync(ListedAsync, "digest", "size", "details/family", "details/format", "details/quantization_level");
        var (expected, shown) = await AssertSameAsync(
            client => client.OneAsync("show", $"{{'model':'{name}'}}"), "system", "license", "model_info/llama.block_count",
            "model_info/llama.attention.head_count", "model_info/llama.embedding_length", "model_info/general.file_type", name == "worn" ? "template" : "system");

        Assert.Equal(Parameters(expected), Parameters(shown));
        Assert.Equal(name == "guide" ? "base:latest" : "", shown.Text("details/parent_model"));
        Assert.Equal(expected.Text("messages"), shown.Text("messages"));
        Assert.Equal(Commands(expected), Commands(shown));
        var listed = await ListedAsync(folder.Mesh.Client);
        Assert.Equal((shown.Text("capabilities"), shown.Text("model_info/llama.embedding_length")), (listed.Text("capabilities"), listed.Text("details/embedding_length")));

        async Task<JsonElement> ListedAsync(HttpClient client) =>
            JsonElement.Parse(await client.GetStringAsync("/api/tags")).GetProperty("models").EnumerateArray().Single(model => model.Text("name") == $"{name}:latest");

        // Ollama shows the context only if a Modelfile sets it.
        static string[] Parameters(JsonElement model) =>
            [.. model.Text("parameters").Split('\n').Where(line => line.Split(' ')[0] is not ("" or "num_ctx")).Order()];

        static string[] Commands(JsonElement model) => [.. model.Text("modelfile").Split('\n').Where(line => line is ['S' or 'P' or 'L' or 'M', ..]).Order()];
    }

    [SkippableTheory]
    [InlineData("{{ if .System }}S: {{ .System }}\n{{ end }}U: {{ .Prompt }}\nA: ")]
    [InlineData("{{- with .System }}<{{ . }}>{{ end -}}\n Q {{ .Prompt }} {{ if .Response }}R{{ else }}?{{ end }} {{ .Response }}</s> {% x \\ {# ")]
    [InlineData("{{/* note */}}{{ $s := `` }}{{ range .Messages }}{{ if eq .Role `system` }}{{ $s = printf `%s|%s` $s .Content }}{{ continue }}{{ end }}"
        + "[{{ .Role }}{{ $s }}]{{ .Content }}{{ $s = `` }}{{ end }}>")]
    [InlineData("{{ if or .System .Tools }}{{ .System }}{{ range .Tools }}{{ json . }}{{ end }}{{ end }}{{ range $i, $m := .Messages }}"
        + "{{- $last := eq (len (slice $.Messages $i)) 1 }}{{ if eq $m.Role `user` `tool` }}U{{ $i }} {{ .Content }}"
        + "{{ else if and (ne .Role `system`) (not .ToolCalls) }}A {{ .Content }}{{ end }}{{ if $last }}{{ (len $.Messages) | print `#` }}{{ end }}{{ end }}")]
    public async Task A_template_in_Go_writes_the_prompts_that_it_writes_in_Ollama(string template)
    {
        await folder.Ollama.CreateAsync("zed", $"FROM {folder.WithoutTemplate("lexicon")}\nTEMPLATE \"\"\"{template}\"\"\"");
        var spec = Assert.Single(ModelCatalog.Read("ollama:zed", ".", name => name == ModelStores.OllamaVariable ? folder.Ollama.Models : null));
        var jinja = ChatTemplate.Parse(spec.ChatTemplate ?? throw new InvalidOperationException(string.Concat(spec.Tags[0].Notes)), "", "");

        foreach (var roles in (string[])["user", "system user", "system system user user assistant user", "user assistant system user"])
        {
            var messages = $"[{string.Join(',', roles.Split(' ').Select((role, i) => $"{{'role':'{role}','content':'text {i}'}}"))}]";
            var expected = await folder.Ollama.Client.OneAsync("chat", $"{{'model':'zed','messages':{messages},'stream':false,'_debug_render_only':true}}");
            var request = JsonNode.Parse($"{{'messages':{messages},'add_generation_prompt':true}}".Replace('\'', '"'))!.AsObject();
            Assert.Equal(expected.Text("_debug_info/rendered_template"), jinja.Render(request, DateTimeOffset.UnixEpoch));
        }
    }

    private async Task<(JsonElement Ollama, JsonElement Mesh)> AssertSameAsync(Func<HttpClient, Task<JsonElement>> ask, params string[] paths)
    {
        var (expected, actual) = (await ask(folder.Ollama.Client), await ask(folder.Mesh.Client));
        Assert.Equal(paths.Select(path => $"{path}={expected.Text(path)}"), paths.Select(path => $"{path}={actual.Text(path)}"));
        return (expected, actual);
    }
}
