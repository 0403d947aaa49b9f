using System.Text;
using Mesh.Chat;
using Mesh.Chat.Tools;
using Mesh.Ensemble.TokenLoop;
using Mesh.Grammar.Rules;
using Mesh.Pools.Tests;
using Mesh.Serving.Answers;
using Mesh.Serving.Planning;
using Mesh.Serving.Requests;
using Mesh.Testing;

namespace Mesh.Serving.Tests;

/// <summary>No gate is trained: base reads, garden is of its family, and stars is of another.</summary>
public sealed class PartsTests : IAsyncLifetime
{
    private const string Garden = "Garden soil watering tips for", Stars = "Telescope orbit distance of", Boats = "Harbour mooring fees near";
    private const string Turns = "{% for m in messages %}[{{ m.role }}] {{ m.content }}{% endfor %}";

    private readonly ToyMesh _mesh = new(512, ("A" + Turns, ["base", "garden", "guest"]), ("B" + Turns, ["stars"]));
    private readonly List<(string Pool, string Prompt)> _prompts = [];

    public PartsTests() => (_mesh.Examples["garden"], _mesh.Examples["stars"]) = (WordStates.Questions(Garden), WordStates.Questions(Stars));

    [Theory, InlineData(Garden + " beans?", "garden"), InlineData(Stars + " Mars?", "stars"), InlineData("Who wrote Dracula?", "base")]
    public async Task Examples_alone_give_an_expert_its_field_in_any_family(string question, string expert)
    {
        var (completion, _) = await AnswerAsync(question);
        Assert.Equal([expert], WritersOf(completion));
        Assert.Empty(completion.Choices[0].Parts);
        Assert.StartsWith(expert == "stars" ? "B[user]" : "A[user]", completion.Tokenizer!.Decode(completion.Prompts[0].AsSpan()));
    }

    [Fact]
    public async Task Examples_that_come_later_count_at_once()
    {
        Assert.Equal(["base"], WritersOf((await AnswerAsync(Boats + " Kiel?")).Completion));
        _mesh.Examples["guest"] = WordStates.Questions(Boats, 5);
        await _mesh.ApplyAsync();
        Assert.Equal(["guest"], WritersOf((await AnswerAsync(Boats + " Kiel?")).Completion));
        _mesh.Examples.Remove("guest");
        await _mesh.ApplyAsync();
        await Eventually.AnswersAsync(async () => WritersOf((await AnswerAsync(Boats + " Kiel?")).Completion) is ["base"], "the examples are placed");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Each_part_is_a_turn_behind_the_earlier_answers_and_may_be_of_another_family(bool stream)
    {
        var (completion, text) = await AnswerAsync($"{Garden} beans? {Stars} Mars? Who wrote Dracula?", settings => settings with { Stream = stream });
        var choice = completion.Choices[0];
        Assert.Equal(
            [($"{Garden} beans?", "garden"), ($"{Stars} Mars?", "stars"), ("Who wrote Dracula?", "base")], choice.Parts.Select(part => (part.Question, part.Expert!.Value.Value)));
        var answers = choice.Parts.Select(part => string.Concat(text.EnumerateRunes().Take(part.From..part.To))).ToArray();
        Assert.Equal(text, string.Join("\n\n", answers));
        Assert.Equal(("B" + Turns, $"B[user] {Garden} beans?[assistant] {answers[0]}[user] {Stars} Mars?"), _prompts[^2]);
        Assert.All(_mesh.Models.Pools, pool => Assert.Equal(0, pool.Queue.Running));
    }

    [Theory, InlineData(1, 1), InlineData(2, 2), InlineData(9, 2)]
    public async Task The_parts_share_the_limit_of_tokens_and_a_long_one_leaves_room_for_the_next(int limit, int parts)
    {
        var choice = (await AnswerAsync($"{Garden} beans? {Stars} Mars?", settings => settings with { MaxTokens = limit })).Completion.Choices[0];
        Assert.Equal((limit, parts, FinishReason.Length), (choice.TokenCount, choice.Parts.Count, choice.Finish));
    }

    [Theory, InlineData("Translate: ", ""), InlineData("Make a quiz. ", ""), InlineData("", " Count them.")]
    public async Task Without_probes_questions_with_any_other_text_stay_whole(string before, string behind)
    {
        var message = $"{before}{Garden} beans? {Stars} Mars?{behind}";
        await AnswerAsync(message);
        Assert.EndsWith(message, _prompts[^1].Prompt);
    }

    [Fact]
    public async Task A_part_that_fills_the_context_is_left_out_of_the_next_ones_prompt()
    {
        var choice = (await AnswerAsync($"{Garden} beans? Who wrote Dracula?", settings => settings with { MaxTokens = 600 })).Completion.Choices[0];
        Assert.Equal((2, "A[user] Who wrote Dracula?"), (choice.Parts.Count, _prompts[^1].Prompt));
    }

    [Fact]
    public async Task A_stop_string_in_the_gap_ends_the_whole_answer()
    {
        var (completion, text) = await AnswerAsync($"{Garden} beans? {Stars} Mars?", settings => settings with { Stops = ["\n\n"u8.ToArray()] });
        Assert.Equal(["garden"], WritersOf(completion));
        Assert.Equal(FinishReason.Stop, completion.Choices[0].Finish);
        Assert.DoesNotContain("\n\n", text);
    }

    [Fact]
    public async Task Structured_output_stays_whole()
    {
        var form = new AnswerForm(JsonRules.EmptyObject);
        var (completion, text) = await AnswerAsync($"{Garden} beans? {Stars} Mars?", settings => settings with { Form = form });
        Assert.Empty(completion.Choices[0].Parts);
        Assert.Equal("{}", text);
    }

    [Fact]
    public async Task A_request_with_tools_stays_whole()
    {
        var tool = new Tool("look", """{"type": "function", "function": {"name": "look"}}""", JsonRules.EmptyObject);
        var form = new AnswerForm(Tools: new([tool], ToolMode.Auto, Parallel: false));
        var (completion, _) = await AnswerAsync($"{Garden} beans? {Stars} Mars?", settings => settings with { Form = form });
        Assert.Empty(completion.Choices[0].Parts);
        Assert.Contains($"{Garden} beans? {Stars} Mars?", completion.Tokenizer!.Decode(completion.Prompts[0].AsSpan()));
    }

    [Fact]
    public async Task Another_family_is_not_asked_for_named_experts_or_token_ids_or_when_it_is_out()
    {
        await AssertStaysAsync(settings => settings with { Ensemble = new() { Experts = ["base", "garden"] } });
        await AssertStaysAsync(settings => settings with { StopTokens = [5] });
        _mesh.Quarantined.Add("stars");
        await AssertStaysAsync(settings => settings);
        _mesh.Quarantined.Clear();
        await _mesh.RefuseAsync("stars");
        await AssertStaysAsync(settings => settings);
    }

    [Fact]
    public async Task An_untrusted_machine_gets_a_free_field_of_its_own_family_and_no_other()
    {
        _mesh.Untrusted.UnionWith(["guest", "stars"]);
        _mesh.Examples["guest"] = WordStates.Questions(Boats);
        await _mesh.ApplyAsync();
        await Eventually.AnswersAsync(async () => WritersOf((await AnswerAsync(Boats + " Kiel?")).Completion) is ["guest"], "the examples are placed");
        await AssertStaysAsync(settings => settings);

        _mesh.Examples["guest"] = [.. WordStates.Questions(Garden + " beans", 5), .. WordStates.Questions(Boats + " Ulm", 5)];
        await _mesh.ApplyAsync();
        await Eventually.AnswersAsync(async () => WritersOf((await AnswerAsync(Boats + " Ulm oak?")).Completion) is ["guest"] or ["base"], "the examples are placed");
        Assert.Equal(["garden"], WritersOf((await AnswerAsync(Garden + " beans oak?")).Completion));
    }

    public Task InitializeAsync() => _mesh.ApplyAsync();

    public Task DisposeAsync() => _mesh.StopAsync();

    private static string[] WritersOf(Completion completion) =>
        [.. completion.Choices[0].Tokens.SelectMany(token => token.Event.Trace?.Votes ?? []).Select(vote => vote.Expert.Value).Distinct()];

    private async Task AssertStaysAsync(Func<CompletionSettings, CompletionSettings> change) =>
        Assert.Equal(["base"], WritersOf((await AnswerAsync(Stars + " Mars?", change)).Completion));

    private async Task<(Completion Completion, string Text)> AnswerAsync(string question, Func<CompletionSettings, CompletionSettings>? change = null)
    {
        var (settings, sink) = (new CompletionSettings { Model = "mesh", MaxTokens = 12, Trace = true, Sampling = new() { Temperature = 0 } }, new Sink());
        var server = ToyPipeline.Of(_mesh.Models, [], [new GateFilter(), new Noting(_prompts)]);
        await server.AnswerAsync(new("id-", new AnswerInput.Chat("messages", [new("user", question)]), change?.Invoke(settings) ?? settings), sink)
            .WaitAsync(TimeSpan.FromMinutes(2));
        return (sink.Completion!, Encoding.UTF8.GetString([.. sink.Streamed, .. sink.Completion!.Choices[0].Text]));
    }

    private sealed class Noting(List<(string, string)> prompts) : IRoutingFilter
    {
        public ValueTask RouteAsync(AnswerRun run, CancellationToken cancellationToken)
        {
            prompts.Add((run.Model.Pool.Family, run.Model.Tokenizer!.Decode(run.Plan.Prompts[0].AsSpan())));
            return default;
        }
    }

    private sealed class Sink : IAnswerSink
    {
        public Completion? Completion { get; private set; }
        public List<byte> Streamed { get; } = [];

        public ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken)
        {
            if (next is AnswerEvent.Started(var completion))
                Completion = completion;
            if (next is AnswerEvent.Grown(var choice, _))
                Streamed.AddRange(choice.Text);
            return default;
        }
    }
}
