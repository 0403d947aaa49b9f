using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Testing;

namespace Router.Api.Tests.Protocols.Reading;

/// <summary>Where a control token that is written out counts as one. The JSON has single quotes.</summary>
public sealed class RawPromptTests
{
    private const string Marked = "<|im_start|>a<|im_end|>b", Text = "/v1/completions";

    [Theory]
    [InlineData(Text, "'prompt':'#'"), InlineData(Text, "'prompt':['#','#']"), InlineData("/completion", "'prompt':'#'")]
    [InlineData("/api/generate", "'model':'mesh','raw':true,'prompt':'#'")]
    public async Task The_markers_of_a_raw_prompt_are_tokens(string path, string fields)
    {
        await using var router = await RouterHost.SharedAsync();
        await router.SendAsync(path, fields.Replace("#", Marked));
        var expected = ScriptedWorkers.Tokenizer.Encode(Marked, addSpecial: true, parseSpecial: true);
        Assert.All(router.Loop.Requests, request => Assert.Equal(expected, request.Prompt.ToArray()));
    }

    [Theory]
    [InlineData("/v1/chat/completions", "'messages':[{'role':'user','content':'#'}]"), InlineData("/v1/responses", "'input':'#'")]
    [InlineData("/v1/messages", "'messages':[{'role':'user','content':'#'}]"), InlineData("/api/generate", "'model':'mesh','prompt':'#'")]
    public async Task Those_of_a_message_stay_text(string path, string fields)
    {
        await using var router = await RouterHost.SharedAsync();
        await router.SendAsync(path, fields.Replace("#", Marked));
        Assert.Contains(Marked, ScriptedWorkers.Tokenizer.Decode(router.Loop.Requests.Single().Prompt.Span));
    }

    [Fact]
    public async Task An_echo_has_the_markers_and_the_offsets_count_them()
    {
        await using var router = await RouterHost.StartToysAsync();
        var (body, _) = await router.SendAsync(Text, $"'prompt':'{Marked}','echo':true,'max_tokens':0,'logprobs':0");
        var choice = JsonElement.Parse(body).GetProperty("choices")[0];
        Assert.Equal(Marked, choice.GetProperty("text").GetString());
        Assert.Equal(Marked.Length - 1, choice.GetProperty("logprobs").GetProperty("text_offset").EnumerateArray().Last().GetInt32());
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task Around_a_gap_only_the_prompt_is_raw()
    {
        var path = TestData.Family("qwen3");
        using var tokenizer = ModelTokenizer.Load(path);
        var experts = new ScriptedWorkers { ModelPath = path, Fingerprint = tokenizer.Fingerprint, VocabularySize = tokenizer.VocabularySize };
        experts.Put("coder", ExpertState.Ready);
        await using var router = await RouterHost.StartAsync(experts);
        const string Prompt = "'model':'coder','prompt':'<|file_sep|>a'";
        await router.SendAsync(Text, Prompt + ",'suffix':'<|im_end|>'");
        await router.SendAsync("/api/generate", Prompt + ",'suffix':'<|im_end|>'");
        var (_, ignored) = await router.SendAsync(
            "/infill", Prompt + ",'input_prefix':'','input_suffix':'<|im_end|>','samplers':['top_k','infill'],'t_max_prompt_ms':500,'n_indent':4");
        int[] expected =
        [
            .. tokenizer.Encode("<|fim_prefix|><|file_sep|>a<|fim_suffix|>", parseSpecial: true), .. tokenizer.Encode("<|im_end|>"),
            .. tokenizer.Encode("<|fim_middle|>", parseSpecial: true),
        ];
        Assert.All(router.Loop.Requests, request => Assert.Equal(expected, request.Prompt.ToArray()));
        Assert.Equal("t_max_prompt_ms, samplers", ignored);
    }
}
