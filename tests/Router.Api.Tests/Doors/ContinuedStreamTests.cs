using System.Text.RegularExpressions;
using Mesh.Testing;
using Microsoft.AspNetCore.Builder;
using Router.Api.Tests.Serving;

namespace Router.Api.Tests.Doors;

[Trait("Suite", "CI")]
public sealed partial class ContinuedStreamTests(ContinuedStreamTests.Routers routers) : IClassFixture<ContinuedStreamTests.Routers>
{
    private const int Cuts = 8;
    private const string Chat = "/v1/chat/completions";
    private const string Turns = "'messages':[{'role':'user','content':'What is 127 + 348?'}]", Prompt = "'prompt':'def add(a, b):'";
    private const string Greedy = "'model':'code','temperature':0,'max_tokens':30,";
    private const string Ollama = "'model':'code','options':{'temperature':0,'num_predict':30},";
    private const string Schema = "{'type':'object','properties':{'a':{'enum':['größer 😀']},'b':{'type':'boolean'}},'required':['a','b']}";

    private CabledDoor Door => routers.Door;

    [Theory]
    [InlineData(Chat, Greedy + Turns + ",'stream_options':{'include_usage':true}")]
    [InlineData(Chat, Greedy + Turns + ",'frequency_penalty':1.5,'min_tokens':20,'logprobs':true")]
    [InlineData(Chat, Greedy + Turns + ",'mesh':{'trace':true,'labels':true}")]
    [InlineData(Chat, Greedy + Turns + ",'mesh':{'trace':true,'detach':true}")]
    [InlineData(Chat, "'model':'code','temperature':0.7,'seed':5,'max_tokens':20," + Turns)]
    // A continued mix differs in the last digits, and for the usual question two tokens tie.
    [InlineData(Chat, "'model':'mesh','temperature':0,'max_tokens':20,'messages':[{'role':'user','content':'What is 17 + 25?'}]")]
    [InlineData(Chat, "'model':'code','temperature':0," + Turns
        + ",'response_format':{'type':'json_schema','json_schema':{'name':'x','schema':" + Schema + "}}")]
    [InlineData(Chat, "'model':'code','temperature':0," + Turns + @",'grammar':'root ::= \'a stone, a stop, more\'','stop':['a stop']")]
    [InlineData(Chat, "'model':'code','temperature':0," + Turns
        + ",'tool_choice':'required','parallel_tool_calls':false,"
        + "'tools':[{'type':'function','function':{'name':'f','parameters':" + Schema + "}}]")]
    [InlineData("/v1/completions", Greedy + Prompt + ",'echo':true")]
    [InlineData("/v1/completions", Greedy + Prompt + ",'n':2")]
    [InlineData("/v1/responses", "'model':'code','temperature':0,'max_output_tokens':30,'input':'Add two numbers.'")]
    [InlineData("/v1/responses", "'model':'code','temperature':0,'input':'Add.','tool_choice':{'type':'function','name':'f'},"
        + "'tools':[{'type':'function','name':'f','parameters':" + Schema + "}]")]
    [InlineData("/v1/messages", Greedy + Turns)]
    [InlineData("/v1/messages", "'model':'code','temperature':0,'max_tokens':99," + Turns
        + ",'tool_choice':{'type':'tool','name':'f'},'tools':[{'name':'f','input_schema':" + Schema + "}]")]
    [InlineData("/api/chat", Ollama + Turns)]
    [InlineData("/api/generate", Ollama + Prompt)]
    [InlineData("/completion", Greedy + Prompt)]
    public Task A_stream_has_the_same_events_wherever_the_home_is_lost(string path, string fields) => CutEverywhereAsync(Door, path, fields);

    [Theory]
    [InlineData(Chat, Greedy + Turns), InlineData("/v1/completions", Greedy + Prompt), InlineData("/completion", Greedy + Prompt)]
    [InlineData("/v1/responses", "'model':'code','temperature':0,'max_output_tokens':30,'input':'Add two numbers.'")]
    public async Task Progress_only_adds_events_wherever_the_home_is_lost(string path, string fields)
    {
        var (plain, _) = await MeasureAsync(Door, path, fields);
        var (whole, bytes) = await MeasureAsync(Door, path, fields += ",'return_progress':true");
        Assert.DoesNotContain("prompt_progress", plain);
        Assert.Matches("""prompt_progress":{"total":(\d+),"cache":\d+,"processed":\1,"time_ms":\d+}""", whole);
        for (var cut = bytes / 2; cut > 100; cut = cut * 2 / 3)
        {
            Door.Cable.Fail(Outage.Off, cut);
            var stream = await Door.AskAsync(path, BodyOf(fields));
            Assert.Equal(WithoutProgress(plain), WithoutProgress(stream));
            Assert.All(SequenceNumber().Matches(stream), (number, i) => Assert.Equal($"{i}", number.Groups[1].Value));
            await Door.MendAsync();
        }

        static string[] WithoutProgress(string stream) => Comparable(
            string.Join('\n', SequenceNumber().Replace(stream, "").Split("\n\n").Where(one => !one.Contains("prompt_progress"))));
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task Reasoning_goes_on_within_its_budget()
    {
        var model = TestData.Family("qwen3");
        await using var door = new CabledDoor();
        await using WholeRouter home = await WholeRouter.StartAsync(model), local = await WholeRouter.StartAsync(door.AddTo, model);
        await door.StartAsync(home.Address, home.Node);
        // Random weights would not begin to reason by themselves.
        const string fields = "'model':'qwen3','temperature':0,'max_tokens':16,'reasoning_budget':6,'logit_bias':{'151667':100},";
        Assert.Contains("reasoning_content", await CutEverywhereAsync(door, Chat, fields + Turns + ",'stream_options':{'include_usage':true}"));
    }

    [Theory]
    [InlineData("'model':'twin','temperature':0,'min_tokens':30,'max_tokens':30," + Turns, "another model")]
    [InlineData(Greedy + Turns + ",'mesh':{'receipt':true}", "depends on the mesh")]
    public async Task What_cannot_go_on_exactly_ends_with_an_error_event(string fields, string reason)
    {
        var (whole, bytes) = await MeasureAsync(Door, Chat, fields);
        Door.Cable.Fail(Outage.Off, bytes / 2);
        var cut = Comparable(await Door.AskAsync(Chat, BodyOf(fields)));
        Assert.Contains(reason, cut[^1]);
        Assert.Equal(Comparable(whole)[..(cut.Length - 1)], cut[..^1]);
    }

    internal static string BodyOf(string fields) => $"{{'stream':true,{fields}}}".Replace('\'', '"');

    /// <summary>The lines without what differs from run to run. Ids are numbered, so one that changes in mid-stream still shows.</summary>
    internal static string[] Comparable(string stream)
    {
        var ids = new Dictionary<string, int>();
        stream = stream.Replace(": keep-alive\n", "", StringComparison.Ordinal);
        var text = Ids().Replace(Figures().Replace(stream, ""), id => $"#{(ids.TryAdd(id.Value, ids.Count) ? ids.Count - 1 : ids[id.Value])}");
        // Two choices take turns in any order.
        return [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).OrderBy(line => SecondChoice().IsMatch(line))];
    }

    private static async Task<(string Whole, long Bytes)> MeasureAsync(CabledDoor door, string path, string fields)
    {
        await door.MendAsync();
        var before = door.Cable.BytesRead;
        var whole = await door.AskAsync(path, BodyOf(fields));
        Assert.True(Comparable(whole).Length > 5 && !whole.Contains(":mesh "), whole);
        return (whole, door.Cable.BytesRead - before);
    }

    private static async Task<string> CutEverywhereAsync(CabledDoor door, string path, string fields)
    {
        var ((whole, bytes), before) = (await MeasureAsync(door, path, fields), door.LocalRequests);
        for (var i = 0; i <= Cuts; i++)
        {
            door.Cable.Fail(i % 3 == 1 ? Outage.Frozen : Outage.Off, (bytes - 20) * i / Cuts);
            Assert.Equal(string.Join('\n', Comparable(whole)), string.Join('\n', Comparable(await door.AskAsync(path, BodyOf(fields)))));
            await door.MendAsync();
        }
        Assert.InRange(door.LocalRequests - before, Cuts - 1, Cuts + 1);
        return whole;
    }

    [GeneratedRegex("""sequence_number":(\d+)""")]
    private static partial Regex SequenceNumber();

    [GeneratedRegex("""[A-Za-z0-9]{24,}|fp_\w+|"created(_at)?":\d+""")]
    private static partial Regex Ids();

    [GeneratedRegex("""
        "(\w+_duration|completed_at|logprob|cache\w+|input_tokens|ms|milliseconds|configuration|phase|degraded)":[-+.\w]+,?
        |"(created_at|mode|arm)":"[^"]+",?|"timings":\{[^}]+\}|"votes":\[[^]]+\]|,(?="configuration")
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Figures();

    [GeneratedRegex("text_completion.*\"index\":1")]
    private static partial Regex SecondChoice();

    /// <summary>Both have the same experts, but the name twin means another one on each.</summary>
    public sealed class Routers : IAsyncLifetime, IDisposable
    {
        private readonly TemporaryFolder _folder = new();
        private WholeRouter _home = null!, _local = null!;

        internal CabledDoor Door { get; } = new();

        public async Task InitializeAsync()
        {
            (_home, _local) = (await StartAsync("code", _ => { }), await StartAsync("arithmetic", Door.AddTo));
            await Door.StartAsync(_home.Address, _home.Node);
        }

        public async Task DisposeAsync()
        {
            await Door.DisposeAsync();
            await _home.DisposeAsync();
            await _local.DisposeAsync();
        }

        public void Dispose() => _folder.Dispose();

        private async Task<WholeRouter> StartAsync(string twin, Action<WebApplicationBuilder> configure)
        {
            var catalogue = _folder.Write($"{twin}.json", $$"""{ "ensembles": [ { "name": "twin", "experts": ["{{twin}}"] } ] }""");
            var router = await WholeRouter.StartAsync(configure, $"{Checkout.Model("code")};{Checkout.Model("arithmetic")};{catalogue}");
            await router.AskAsync("/v1/completions", new { model = "mesh", prompt = "a", max_tokens = 1 });
            return router;
        }
    }
}
