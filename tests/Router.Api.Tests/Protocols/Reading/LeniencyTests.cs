using System.Text;
using System.Text.Json;
using Mesh.Chat;
using Mesh.Chat.Thoughts;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;
using Mesh.Testing;
using Router.Api.Tests.Protocols.Thoughts;

namespace Router.Api.Tests.Protocols.Reading;

/// <summary>Requests that Ollama 0.24 or llama-server answers, though OpenAI does not. Their JSON has single quotes.</summary>
public sealed class LeniencyTests(ThinkingModel thinking) : IClassFixture<ThinkingModel>
{
    private const string Chat = "/v1/chat/completions", Text = "/v1/completions", Hi = "'messages':[{'role':'user','content':'Hi'}]";
    private static readonly string[] Completions = [Chat, Text, "/completion"];

    [Theory]
    [InlineData("'temperature':-1,'top_p':1.5,'top_k':-5,'min_p':1,'typical_p':2,'repeat_penalty':0,'repeat_last_n':-2")]
    [InlineData("'top_k':40.5,'max_tokens':2.5,'stop':'','stream_options':{'include_usage':true},'model':''")]
    [InlineData("'max_tokens':0,'functions':[],'function_call':'none','response_format':{},'num_keep':4")]
    [InlineData("'max_tokens':10000000,'n_probs':50,'logit_bias':{'5':-1000,'6':false}")]
    [InlineData("'max_tokens':-2,'logprobs':true,'top_logprobs':50")]
    public async Task Values_beyond_the_ranges_of_OpenAI_are_answered(string fields)
    {
        await using var router = await RouterHost.SharedAsync();
        foreach (var path in Completions)
            await AskAsync(router, path, $"{(path == Chat ? Hi : "'prompt':'x'")},{fields}");
    }

    [Theory]
    [InlineData("/v1/messages", Hi + ",'thinking':{'type':'enabled','budget_tokens':100},'tools':[{'name':'f'}],'stop_sequences':['']")]
    [InlineData("/v1/messages", "'max_tokens':1,'messages':[{'role':'control','content':'x'},{'role':'User','content':'y'}]")]
    [InlineData("/v1/responses", "'input':[{'role':'control','content':'x'}],'include':['new'],'metadata':{'a':1},'text':{'format':{'type':'json_schema','schema':{}}}")]
    [InlineData(Chat, Hi + ",'top_logprobs':0,'tools':[{'function':{'name':'files:read/all'}}]")]
    [InlineData(Chat, "'messages':[{'role':'user','content':null},{'role':'assistant','content':[]},{'content':'x'}]")]
    [InlineData("/v1/embeddings", "'input':['','a'],'dimensions':1536,'encoding_format':''")]
    [InlineData("/api/chat", "'Model':'mesh','Messages':[{'Role':'user','Content':'Hi'}],'Stream':false")]
    [InlineData("/tokenize", "'content':['a',5]")]
    [InlineData("/detokenize", "")]
    public async Task Other_forms_are_answered(string path, string fields)
    {
        await using var router = await thinking.StartAsync("Yes.");
        await AskAsync(router, path, fields);
    }

    [Fact]
    public async Task High_values_and_the_last_of_many_stops_are_obeyed()
    {
        await using var router = await RouterHost.SharedAsync();
        var stops = string.Concat(Enumerable.Range(0, 100).Select(i => $"'<{i}>',"));
        var answer = await AskAsync(router, Text, $"'prompt':'x','temperature':3,'presence_penalty':5,'stop':['',null,{stops}',']");
        Assert.Equal("Hello there", answer.GetProperty("choices")[0].GetProperty("text").GetString());
        Assert.Equal((3f, 5f), (router.Loop.Requests[0].Sampling.Temperature, router.Loop.Requests[0].Sampling.PresencePenalty));
    }

    [Fact]
    public async Task More_prompts_than_slots_are_all_answered()
    {
        await using var router = await RouterHost.SharedAsync();
        Assert.Equal(40, (await router.AskAsync(Text, new { prompt = Enumerable.Repeat("x", 40), max_tokens = 1 })).GetProperty("choices").GetArrayLength());
    }

    [Theory, InlineData(Chat), InlineData("/api/chat")]
    public async Task Reasoning_joins_the_next_answer_and_an_unknown_role_is_read_with_its_name(string path)
    {
        await using var router = await thinking.StartAsync("Yes.");
        await AskAsync(router, path, "'model':'mesh','stream':false,'messages':[{'role':'control','content':'brief'},{'role':'User','content':'A bird?'},"
            + "{'role':'thinking','content':'Any.'},{'role':'assistant','content':'A robin.'},{'role':'thinking','content':'Lost.'},{'role':'user','content':'More?'}]");
        Assert.Matches(@"(?s)user\s*control: brief.*A bird\?.*<think>Any\.</think>A robin\.\s*user\s*More\?", ThinkingModel.Prompt(router));
    }

    [Fact]
    public void A_label_stays_with_its_message_behind_one_of_reasoning_and_an_unknown_role_is_external()
    {
        var body = Body("'messages':[{'role':'user','content':'a','mesh':{'label':'external'}},{'role':'thinking','content':'b','mesh':{'label':'derived'}},"
            + "{'role':'assistant','content':'c'},{'role':'user','content':'d'},{'role':'document','content':'e'}]");
        Assert.Equal([Label.External, Label.Derived, Label.Trusted, Label.External], RequestPart.Read(body, ChatMessages.Read(body)).Select(part => part.Named));
    }

    [Fact]
    public void Calls_need_no_ids_and_their_arguments_may_be_objects()
    {
        var turns = ChatMessages.Read(Body("'messages':[{'role':'assistant','tool_calls':[{'function':{'name':'a','arguments':{'x':1}}},{'function':{'name':'b'}}]},"
            + "{'role':'function','name':'b','content':'2'},{'role':'tool','content':'1'}]"));
        Assert.Equal(["""{"x":1}""", "{}"], turns[0].Calls.Select(call => call.Arguments));
        Assert.Equal(turns[0].Calls.Select(call => call.Id).Reverse(), turns.Skip(1).Select(turn => turn.CallId));
    }

    [Theory]
    [InlineData(Chat, "'think':false"), InlineData(Chat, "'thinking':{'type':'disabled'}"), InlineData(Chat, "'reasoning':{'effort':'none'}")]
    [InlineData("/v1/messages", "'chat_template_kwargs':{'enable_thinking':false}"), InlineData("/v1/responses", "'input':'Hi','chat_template_kwargs':{'enable_thinking':false}")]
    [InlineData(Chat, "'chat_template_kwargs':{'enable_thinking':'false'}"), InlineData(Chat, "'chat_template_kwargs':{'enable_thinking':'Off'}")]
    [InlineData(Chat, "'chat_template_kwargs':{'reasoning_effort':'none'}"), InlineData(Chat, "'enable_thinking':'False'")]
    [InlineData(Chat, "'think':0"), InlineData(Chat, "'reasoning':{'enabled':'false'}"), InlineData(Chat, "'reasoning':false")]
    [InlineData("/api/chat", "'model':'mesh','stream':false,'think':'false'")]
    public async Task Each_way_to_turn_reasoning_off_is_obeyed(string path, string field)
    {
        await using var router = await thinking.StartAsync("Yes.");
        await AskAsync(router, path, $"{Hi},{field}");
        Assert.Contains("<think></think>", ThinkingModel.Prompt(router));
    }

    [Fact]
    public void Only_switches_among_the_variables_of_a_template_become_booleans() => Assert.Equal(
        """{"enable_thinking":false,"thinking":true,"opens":false,"budget":0,"mode":"off"}""",
        TemplateVariables.Read(Body("'chat_template_kwargs':{'enable_thinking':0,'thinking':'1','opens':'False','budget':0,'mode':'off'}")).ToJsonString());

    [Theory]
    [InlineData("/v1/messages", Hi + ",'output_format':{'type':'json_schema','schema':{'const':7}}")]
    [InlineData("/v1/responses", "'input':'Hi','json_schema':{'const':7}")]
    public async Task A_schema_under_another_name_is_obeyed(string path, string fields)
    {
        await using var router = await RouterHost.SharedAsync();
        await AskAsync(router, path, fields);
        Assert.NotNull(router.Loop.Requests.Single().Constraint);
    }

    [Theory]
    [InlineData("/v1/responses", "'input':'Hi','top_n_sigma':2", "top_n_sigma")]
    [InlineData("/v1/embeddings", "'input':'a','embd_normalize':1", "embd_normalize")]
    [InlineData("/api/generate", "'model':'mesh','prompt':'Hi','_debug_render_only':true", "_debug_render_only")]
    [InlineData("/api/generate", "'model':'mesh','prompt':'Hi','template':'{{ range .Messages }}{{ end }}'", "range .Messages")]
    [InlineData(Text, "'prompt':['a','b'],'suffix':'c'", "one 'prompt'")]
    [InlineData(Text, "'prompt':'a','suffix':'c'", "code model")]
    public async Task What_cannot_be_obeyed_is_refused(string path, string fields, string says)
    {
        await using var router = await RouterHost.SharedAsync();
        using var response = await PostAsync(router, path, fields);
        Assert.Equal(400, (int)response.StatusCode);
        Assert.Contains(says, await response.Content.ReadAsStringAsync());
    }

    [Theory, InlineData("Brief.", "S: Brief. U: Hi A:"), InlineData("", "None. U: Hi A:")]
    public async Task A_template_of_the_request_writes_the_prompt_up_to_the_answer(string system, string prompt)
    {
        await using var router = await RouterHost.SharedAsync();
        const string Template = "{{ if .System }}S: {{ .System }}{{ else }}None.{{ end }} U: {{.Prompt}} A: {{- .Response }} End";
        await AskAsync(router, "/api/generate", $"'model':'mesh','stream':false,'prompt':'Hi','system':'{system}','template':'{Template}'");
        Assert.Equal(prompt, ThinkingModel.Prompt(router));
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_suffix_makes_a_code_model_fill_the_gap()
    {
        var path = TestData.Family("qwen3");
        using var tokenizer = Mesh.Inference.Tokenizer.ModelTokenizer.Load(path);
        var experts = new ScriptedWorkers { ModelPath = path, Fingerprint = tokenizer.Fingerprint, VocabularySize = tokenizer.VocabularySize };
        experts.Put("coder", Mesh.Contracts.Experts.ExpertState.Ready);
        await using var router = await RouterHost.StartAsync(experts);
        await AskAsync(router, Text, "'prompt':'def area(','suffix':'): pass'");
        Assert.Equal(tokenizer.EncodeInfill("def area(", "): pass", []), router.Loop.Requests.Single().Prompt.ToArray());
    }

    private static JsonFields Body(string fields) => new(JsonElement.Parse($"{{{fields.Replace('\'', '"')}}}"));

    /// <summary>As <c>curl -d</c> sends it.</summary>
    private static Task<HttpResponseMessage> PostAsync(RouterHost router, string path, string fields) =>
        router.Client.PostAsync(path, new StringContent($"{{{fields.Replace('\'', '"')}}}", Encoding.UTF8, "application/x-www-form-urlencoded"));

    private static async Task<JsonElement> AskAsync(RouterHost router, string path, string fields)
    {
        using var response = await PostAsync(router, path, fields);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {text}");
        return JsonElement.Parse(text);
    }
}
