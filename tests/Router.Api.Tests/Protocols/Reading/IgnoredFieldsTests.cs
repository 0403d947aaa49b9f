using System.Text;
using System.Text.Json;

namespace Router.Api.Tests.Protocols.Reading;

/// <summary>A field is obeyed, or named in the warning. The JSON has single quotes.</summary>
public sealed class IgnoredFieldsTests
{
    private const string Chat = "/v1/chat/completions", Text = "/v1/completions", Messages = "/v1/messages", Responses = "/v1/responses";
    private const string Hi = "'model':'mesh','messages':[{'role':'user','content':'Hi'}]", Prompt = "'model':'mesh','prompt':'Hi'";
    private const string Earlier = "'model':'mesh','messages':[{'role':'user',", Later = "},{'role':'assistant','content':'Yes'},{'role':'user','content':'Why?'}]";
    private const string Loose = @"{'type':'object','properties':{'a':{'type':'string','description':'A','pattern':'(a)\\1'}}}";

    [Theory]
    [InlineData(Chat, Hi + ",'n_keep':24,'metadata':{'a':'b'},'new':1,'options':{'num_gpu':0,'top_k':3}", "n_keep, metadata, new, options.num_gpu")]
    [InlineData(Chat, Hi + ",'stream':true,'stream_options':{'continuous_usage_stats':true}", "stream_options.continuous_usage_stats")]
    [InlineData(Chat, Hi + ",'keep_alive':'soon','reasoning_format':'hidden','think':'maybe'", "keep_alive, reasoning_format, think")]
    [InlineData(Chat, Hi + ",'tools':[{'type':'web_search'}],'web_search_options':{}", "tools.web_search, web_search_options")]
    [InlineData(Text, Prompt + ",'length_penalty':1.2,'max_tokens':3,'n_predict':4", "length_penalty, n_predict")]
    [InlineData("/completion", Prompt + ",'stream':true,'echo':true,'id_slot':2,'n_indent':'four'", "echo, id_slot, n_indent")]
    [InlineData(Messages, Hi + ",'stream':true,'n':2,'thinking':{'type':'disabled','display':'omitted'}", "n, thinking.display")]
    [InlineData(Messages, Hi + ",'ignore_eos':true,'tools':[{'name':'f'},{'type':'web_search_20250305'}]", "ignore_eos, tools.web_search_20250305")]
    [InlineData(Messages, Hi + ",'min_tokens':'x','stop':5,'samplers':['temperature','top_k']", "samplers, min_tokens, stop")]
    [InlineData(Responses, "'input':'Hi','max_tool_calls':2,'text':{'verbosity':'low'},'include':['x']", "max_tool_calls, text.verbosity, include.x")]
    [InlineData("/api/chat", Hi + ",'Shift':true,'Options':{'Top_K':3,'num_ctx':2048,'num_thread':2}", "Shift, options.num_thread, options.num_ctx")]
    [InlineData("/api/generate", Prompt + ",'temperature':0,'options':{'mirostat':'on'}", "temperature, options.mirostat")]
    [InlineData("/v1/embeddings", "'input':'Hi','input_type':'query','dimensions':99999", "input_type, dimensions")]
    [InlineData("/embedding", "'content':'Hi','dimensions':2", "dimensions")]
    [InlineData("/api/embed", "'model':'mesh','input':'Hi','options':{'num_ctx':8}", "options")]
    [InlineData("/v1/rerank", "'query':'a','documents':['b'],'rank_fields':['x'],'truncate':'middle'", "rank_fields, truncate")]
    [InlineData(Chat, Hi + ",'tools':[{'type':'function','function':{'name':'f','parameters':" + Loose + "}}]", "tools.schema.pattern")]
    [InlineData(Messages, Hi + ",'tools':[{'name':'f','input_schema':" + Loose + "}]", "tools.schema.pattern")]
    [InlineData(Responses, "'input':'Hi','tools':[{'type':'function','name':'f','parameters':" + Loose + "}]", "tools.schema.pattern")]
    [InlineData("/api/chat", Hi + ",'tools':[{'type':'function','function':{'name':'f','parameters':" + Loose + "}}]", "tools.schema.pattern")]
    [InlineData("/api/chat", Hi + ",'format':" + Loose, "schema.pattern")]
    [InlineData(Chat, Earlier + "'content':[{'type':'image_url','image_url':{'url':'Qk0='}}]" + Later + ",'stream':true", "images")]
    [InlineData("/api/chat", Earlier + "'content':'Look','images':['Qk0=']" + Later, "images")]
    [InlineData("/tokenize", "'content':'Hi','new':1", "new")]
    [InlineData("/apply-template", Hi + ",'new':1", "new")]
    public async Task A_field_without_effect_is_named(string path, string fields, string ignored)
    {
        await using var router = await RouterHost.SharedAsync();
        Assert.Equal(ignored, (await router.SendAsync(path, fields)).Ignored);
    }

    [Theory]
    [InlineData(Chat, Hi + ",'store':false,'service_tier':'auto','n_keep':0,'id_slot':-1,'tfs_z':1.0,'mirostat':0,'mirostat_tau':5,'new':null")]
    [InlineData(Chat, Hi + ",'user':'a','seed':1,'stop':'x','logit_bias':{'5':1},'mesh':{'k':1},'chat_template_kwargs':{'a':1},'lora':[{'scale':0}]")]
    [InlineData("/completion", Prompt + ",'samplers':['top_k','temperature'],'cache_prompt':true,'n_probs':0,'response_fields':['content']")]
    [InlineData(Messages, Hi + ",'max_tokens':9,'system':'a','stop_sequences':['x'],'thinking':{'type':'enabled','budget_tokens':5}")]
    [InlineData(Responses, "'input':'Hi','instructions':'a','metadata':{'a':'b'},'store':false,'include':[],'text':{'verbosity':'medium'}")]
    [InlineData("/api/generate", Prompt + ",'system':'a','keep_alive':-1,'options':{'num_predict':9,'stop':['x'],'seed':1,'num_gpu':-1}")]
    public async Task What_is_obeyed_or_neutral_gets_no_warning(string path, string fields)
    {
        await using var router = await RouterHost.SharedAsync();
        Assert.Equal("", (await router.SendAsync(path, fields)).Ignored);
    }

    [Fact]
    public async Task The_warning_is_short_and_has_only_encoded_names()
    {
        await using var router = await RouterHost.SharedAsync();
        Assert.Equal("a%0D%0Ab%3A%20%C3%A4%2C", (await router.SendAsync(Text, Prompt + @",'a\r\nb: ä,':'secret'")).Ignored);
        var many = (await router.SendAsync(Text, Prompt + string.Concat(Enumerable.Range(0, 999).Select(i => $",'{i}{new string('ä', 99)}':1")))).Ignored;
        Assert.InRange(many.Length, 100, 1024);
        Assert.EndsWith(", ...", many);
    }

    [Fact]
    public async Task A_broken_character_in_an_ignored_field_refuses_nothing()
    {
        await using var router = await RouterHost.SharedAsync();
        using var body = new ByteArrayContent(Encoding.Latin1.GetBytes("""{"input":"Hi","note":"Köln","half":"\ud800"}"""));
        using var response = await router.Client.PostAsync("/v1/embeddings", body);
        Assert.Equal("ignored: note, half", response.EnsureSuccessStatusCode().Headers.GetValues("x-mesh-warning").Single());
    }

    [Theory]
    [InlineData(Messages, Hi + ",#"), InlineData(Responses, "'input':'Hi',#"), InlineData("/api/chat", Hi + ",'stream':false,'options':{#}")]
    public async Task Every_API_obeys_the_fields_that_say_where_an_answer_ends(string path, string form)
    {
        await using var router = await RouterHost.SharedAsync();
        const string Fields = "'min_tokens':2,'stop_token_ids':[77],'stop':['re,'],'include_stop_str_in_output':true,'n_predict':30";
        var (body, ignored) = await router.SendAsync(path, form.Replace("#", Fields));
        var asked = router.Loop.Requests.Single();
        Assert.Contains("\"Hello there,\"", body);
        Assert.Equal(("", 30, true, false), (ignored, asked.MaxTokens, asked.EndTokens.Contains(77), asked.Constraint!.Allows(ScriptedWorkers.Tokenizer.End)));
    }

    [Fact]
    public async Task The_options_of_Ollama_may_have_the_samplers_of_llama_cpp()
    {
        await using var router = await RouterHost.SharedAsync();
        await router.SendAsync("/api/generate", Prompt + ",'options':{'mirostat':2,'mirostat_tau':3,'xtc_probability':0.5}");
        var sampling = router.Loop.Requests.Single().Sampling;
        Assert.Equal((new(2, 3, 0.1f), new(0.5f, 0.1f)), (sampling.Mirostat, sampling.Xtc));
    }

    [Fact]
    public async Task A_sampler_that_the_list_leaves_out_is_off()
    {
        await using var router = await RouterHost.SharedAsync();
        await router.SendAsync("/completion", Prompt + ",'samplers':['temperature'],'temperature':0.5");
        Assert.Equal((0.5f, 0f), (router.Loop.Requests[0].Sampling.Temperature, router.Loop.Requests[0].Sampling.MinP));
    }

    [Theory, InlineData("/completion"), InlineData(Text)]
    public async Task An_answer_ends_at_the_first_line_with_too_little_indentation(string path)
    {
        await using var router = await RouterHost.SharedAsync("a\n    b\n  class c");
        var (body, _) = await router.SendAsync(path, Prompt + ",'max_tokens':99,'n_indent':4");
        Assert.Contains("\"a\\n    b\\n  \"", body);
        Assert.Matches("\"(limit|length)\"", body);
        Assert.DoesNotContain("class", (await router.SendAsync(path, Prompt + ",'max_tokens':99,'n_indent':4,'stream':true")).Body);
    }

    [Theory, InlineData(1, "one two three\n"), InlineData(3_600_000, "one two three\nfour")]
    public async Task An_answer_whose_time_is_over_ends_with_its_line(int limit, string expected)
    {
        await using var router = await RouterHost.SharedAsync("one two three\nfour");
        router.Loop.Before = (token, stop) => Task.Run(() => router.Clock.Advance(TimeSpan.FromMilliseconds(token == 1 ? 20 : 0)), stop);
        var (body, _) = await router.SendAsync("/completion", $"{Prompt},'t_max_predict_ms':{limit}");
        Assert.Equal(expected, JsonElement.Parse(body).GetProperty("content").GetString());
    }

    [Theory, InlineData("/completion", "'n_keep':5"), InlineData(Text, "'n_keep':5"), InlineData("/api/generate", "'raw':true,'options':{'num_keep':5}")]
    public async Task Truncate_keeps_the_start_and_the_end_of_a_raw_prompt(string path, string fields)
    {
        await using var router = await RouterHost.SharedAsync();
        var text = string.Join(' ', Enumerable.Range(0, 900));
        Assert.Equal("", (await router.SendAsync(path, $"'model':'mesh','prompt':'{text}','truncate':true,{fields}")).Ignored);
        var (whole, read) = (ScriptedWorkers.Tokenizer.Encode(text, addSpecial: true), router.Loop.Requests.Single().Prompt.ToArray());
        Assert.InRange(read.Length, 200, 511);
        Assert.Equal([.. whole[..5], .. whole[^(read.Length - 5)..]], read);
    }

    [Theory, InlineData(Chat, "'truncate':true"), InlineData(Chat, "'truncation':'auto'"), InlineData(Messages, "'truncate':'true'")]
    public async Task Truncate_drops_the_oldest_turns_on_every_API(string path, string field)
    {
        await using var router = await RouterHost.SharedAsync();
        await router.SendAsync(path, $"{field},'messages':[{{'role':'user','content':'{string.Join(' ', Enumerable.Range(0, 900))}'}},"
            + "{'role':'assistant','content':'Yes.'},{'role':'user','content':'Hi'}]");
        Assert.Equal(ScriptedWorkers.Tokenizer.EncodeChat([new("user", "Hi")]), router.Loop.Requests.Single().Prompt.ToArray());
    }
}
