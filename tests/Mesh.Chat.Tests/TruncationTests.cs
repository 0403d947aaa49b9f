using Mesh.Templates;

namespace Mesh.Chat.Tests;

public sealed class TruncationTests
{
    private const int Room = 600;

    [Fact]
    public void Old_calls_go_with_their_results_and_the_task_stays()
    {
        var text = Text([new("system", "You work on files."), new("user", "Hello"), new("assistant", "Hi"), new("user", "Rules."), new("user", "Find the port."), .. Loop(20)]);

        Assert.Matches(@"(?s)You work on files\..*Rules\..*Find the port\..*part-19.*Result 19\.", text);
        Assert.DoesNotContain("Hello", text);
        Assert.DoesNotContain("part-0", text);
        Assert.All(Enumerable.Range(10, 10), i => Assert.Equal(text.Contains($"part-{i}"), text.Contains($"Result {i}.")));
    }

    [Fact]
    public void The_task_stays_while_some_of_its_calls_do_although_the_user_has_spoken_again() =>
        Assert.Matches(@"(?s)Find the port\..*Result 19\..*Go on\.", Text([new("user", "Find the port."), .. Loop(20), new("assistant", "Not yet."), new("user", "Go on.")]));

    [Fact]
    public void Every_system_message_stays_in_its_order()
    {
        var text = Text([.. Talk(1), new("system", "Answer in French."), .. Talk(30), new("system", "Be brief."), .. Talk(30), new("user", "Last.")]);

        Assert.Matches(@"(?s)Answer in French\..*Be brief\..*Last\.", text);
    }

    [Fact]
    public void A_task_that_does_not_fit_beside_its_last_result_is_not_dropped()
    {
        ChatTurn[] turns = [new("user", string.Concat(Enumerable.Repeat("Do this and that. ", 200))), .. Loop(2)];

        Assert.Equal(ChatPrompt.Encode(TinyModel.Tokenizer, turns, default), Encode(Room, turns));
    }

    [Fact]
    public void A_long_last_turn_still_fits_alone()
    {
        var last = new ChatTurn("user", string.Concat(Enumerable.Repeat("Do this and that. ", 40)));
        var alone = ChatPrompt.Encode(TinyModel.Tokenizer, [last], default);

        Assert.Equal(alone, Encode(alone.Length, [.. Talk(31), last]));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Most_later_prompts_begin_as_the_one_before_and_keep_half_of_the_room_filled(bool isLoop)
    {
        var prompts = Enumerable.Range(40, 30)
            .Select(ChatTurn[] (count) => isLoop ? [new("user", "Find the port."), .. Loop(count)] : [.. Talk(count + 40), new("user", "Go on.")])
            .Select(turns => Encode(2 * Room, turns)).ToArray();

        Assert.All(prompts, prompt => Assert.InRange(prompt.Length, Room, 2 * Room));
        Assert.InRange(prompts.Zip(prompts[1..]).Count(pair => pair.First.AsSpan().CommonPrefixLength(pair.Second) > pair.Second.Length / 2), 21, 29);
    }

    [Fact]
    public void Tokens_without_turns_go_in_steps_too()
    {
        int[] tokens = [.. Enumerable.Range(0, 100)];

        Assert.Equal([0, 22, 22], new[] { 90, 91, 100 }.Select(count => Truncation.Newest(90, tokens[..count])[0]));
        Assert.Empty(Truncation.Newest(-1, tokens));
    }

    [Fact]
    public void A_conversation_stays_whole_up_to_its_limit_and_then_tells_how_many_turns_went()
    {
        ChatTurn[] turns = [.. Talk(30), new("user", "Last.")];
        var whole = ChatPrompt.Encode(TinyModel.Tokenizer, turns, default).Length;

        var (tokens, dropped) = Truncation.Encode(whole, whole - 9, TinyModel.Tokenizer, turns, default);
        Assert.Equal((whole, 0), (tokens.Length, dropped));

        (tokens, dropped) = Truncation.Encode(whole - 1, whole - 9, TinyModel.Tokenizer, turns, default);
        Assert.InRange(dropped, 2, 18);
        Assert.Equal(ChatPrompt.Encode(TinyModel.Tokenizer, turns[dropped..], default), tokens);
    }

    private static int[] Encode(int room, ChatTurn[] turns) => Truncation.Encode(room, room, TinyModel.Tokenizer, turns, default).Tokens;

    private static string Text(ChatTurn[] turns)
    {
        var prompt = Encode(Room, turns);
        Assert.InRange(prompt.Length, 1, Room);
        return TinyModel.Tokenizer.Decode(prompt);
    }

    private static IEnumerable<ChatTurn> Talk(int count) =>
        Enumerable.Range(0, count).SelectMany(i => new ChatTurn[] { new("user", $"Note {i}: the box is on the shelf."), new("assistant", "Noted.") });

    private static IEnumerable<ChatTurn> Loop(int count) => Enumerable.Range(0, count).SelectMany(i => new ChatTurn[]
    {
        new("assistant", "") { Calls = [new($"c{i}", "read", $$"""{"path":"part-{{i}}"}""")] },
        new("tool", $"Result {i}. A line of text.") { CallId = $"c{i}" },
    });
}
