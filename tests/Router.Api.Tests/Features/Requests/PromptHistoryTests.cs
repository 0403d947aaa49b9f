using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Features.Requests.Measuring;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Microsoft.Extensions.Time.Testing;

namespace Router.Api.Tests.Features.Requests;

public sealed class PromptHistoryTests
{
    private static readonly PromptReader Reader = new(ExpertId.Parse("a"), ExpertId.Parse("a"), 1);
    private readonly FakeTimeProvider _time = new();
    private readonly Random _random = new(1);
    private readonly List<int[]> _cache = [];
    private readonly PromptHistory _history;

    public PromptHistoryTests() => _history = new(_time);

    [Theory, InlineData(100, 100, 300), InlineData(300, 7, 50), InlineData(300, 1, 5), InlineData(100_000, 100_000, 1)]
    public void A_change_of_any_length_is_found_also_before_text_that_repeats(int behind, int period, int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            var (start, unit) = (Text(_random.Next(200)), Text(period));
            int[] rest = [.. Enumerable.Range(0, behind).Select(i => unit[i % period])];
            Chat([.. start, .. Text(5), .. rest], Text(10));
            var miss = Chat([.. start, .. Text(_random.Next(1, 30)), .. rest], Text(10));
            Assert.Equal(MissReason.StartChanged, miss?.Reason);
            Assert.InRange(miss!.RereadTokens, behind - 30, behind);
            Assert.InRange(miss.ChangedAt!.Value, start.Length - PromptPrint.Step, start.Length);
        }
    }

    [Fact]
    public void Reordered_tools_and_dropped_turns_change_the_start()
    {
        int[][] tools = [Text(60), Text(60), Text(60), Text(60)], turns = [.. Enumerable.Range(0, 12).Select(_ => Text(40))];
        Chat([.. tools.SelectMany(tool => tool)], Text(9));
        Assert.Equal(MissReason.StartChanged, Chat([.. tools[2], .. tools[0], .. tools[3], .. tools[1]], Text(9))?.Reason);
        Chat(turns[..8]);
        Assert.Null(Chat(turns[..10]));
        Assert.Equal(MissReason.StartChanged, Chat([turns[0], .. turns[5..]])?.Reason);
    }

    [Fact]
    public void Ordinary_use_rereads_nothing()
    {
        var (system, question, ending, answer) = (Text(400), Text(300), Text(60), Text(200));
        CacheMiss?[] misses =
        [
            .. Enumerable.Range(0, 20).Select(_ => Chat(system, [.. Text(500), .. ending])),
            .. Enumerable.Range(0, 20).Select(_ => Send([.. Text(500), .. ending])),
            Chat(system, question), Chat(system, question), Chat(system, [.. Text(3), .. question]), Chat(system, [.. Text(5), .. question]),
            // The template writes the reasoning before a tool's result only until the user speaks again.
            Send([.. system, .. question, .. Text(50), .. answer], [system, question, answer]), Chat(system, question, answer, Text(9)),
        ];
        Assert.All(misses, miss => Assert.True(miss is null or { Reason: MissReason.New, RereadTokens: 0 }));
    }

    [Fact]
    public void A_clock_in_the_only_message_is_found_when_it_keeps_changing()
    {
        var text = Text(300);
        Assert.Equal(MissReason.StartChanged, Enumerable.Range(0, 4).Select(_ => Chat([[.. Text(4), .. text]])).ToList()[^1]?.Reason);
    }

    [Fact]
    public void Nothing_is_blamed_that_was_cached_ran_at_the_same_time_or_is_somebody_elses()
    {
        var (text, before) = (Text(300), _time.GetTimestamp());
        Send(text);
        Assert.Equal(new(MissReason.New), _history.Explain("", new([1, .. text]), 0, [Reader], before));
        Assert.Equal(new(MissReason.New), _history.Explain("other", new(text), 0, [Reader], _time.GetTimestamp()));
        Assert.Null(_history.Explain("", new([2, .. text]), 290, [Reader], _time.GetTimestamp()));
    }

    [Theory, InlineData("a", 1, MissReason.Evicted), InlineData("a", 2, MissReason.Unloaded), InlineData("b", 2, MissReason.OtherMachine)]
    public void A_lost_conversation_is_explained_by_who_read_it(string replica, int load, MissReason reason)
    {
        var text = Text(320);
        Send(text);
        var reader = Reader with { Replica = ExpertId.Parse(replica), Load = load };
        Assert.Equal(new(reason, 300), _history.Explain("", new([.. text, .. Text(50)]), 20, [reader], _time.GetTimestamp()));
    }

    [Fact]
    public void A_recurrent_model_that_cannot_go_back_has_lost_nothing()
    {
        var text = Text(320);
        for (var i = 0; i < 2; i++)
            Assert.Equal(new(MissReason.New),
                _history.Explain("", new([.. text, .. Text(50)]), 0, [Reader with { IsRecurrent = true }], _time.GetTimestamp()));
    }

    [Fact]
    public void The_oldest_prompts_make_room()
    {
        for (var i = 0; i < 30; i++)
            Send(Text(100_000));
        Assert.Equal(new(MissReason.New), _history.Explain("", new(_cache[0]), 0, [Reader], _time.GetTimestamp()));
    }

    private int[] Text(int tokens) => [.. Enumerable.Range(0, tokens).Select(_ => _random.Next(10, 100_000))];

    private CacheMiss? Chat(params int[][] turns) => Send([.. turns.SelectMany(turn => turn)], turns);

    /// <summary>To a worker that forgets nothing.</summary>
    private CacheMiss? Send(int[] tokens, int[][]? turns = null)
    {
        var chat = turns is null ? null : new AnswerInput.Chat("", [.. turns.Select(turn => new ChatTurn("user", string.Join(' ', turn)))]);
        var cached = _cache.Select(earlier => earlier.AsSpan().CommonPrefixLength(tokens)).DefaultIfEmpty().Max();
        _cache.Add(tokens);
        _time.Advance(TimeSpan.FromSeconds(1));
        var print = new PromptPrint(tokens, chat is null ? null : new("", chat, new() { Model = "", Sampling = new() }));
        return _history.Explain("", print, cached, [Reader], _time.GetTimestamp());
    }
}
