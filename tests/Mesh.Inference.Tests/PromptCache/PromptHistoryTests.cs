using Mesh.Inference.PromptCache;


namespace Mesh.Inference.Tests.PromptCache;

public sealed class PromptHistoryTests
{
    private static readonly int[] System = [.. Enumerable.Range(0, 200)];

    private readonly PromptHistory _history = new();

    [Fact]
    public void The_third_conversation_shows_what_all_begin_with()
    {
        Assert.Equal(0, _history.Add([.. System, .. Question(1)]));
        Assert.Equal(0, _history.Add([.. System, .. Question(2)]));
        Assert.Equal(200, _history.Add([.. System, .. Question(3)]));
        Assert.Equal(0, _history.Add(Question(4)));
    }

    [Fact]
    public void Turns_of_one_chat_are_one_conversation()
    {
        // The template opens each answer with thoughts, and leaves them out of later turns.
        int[] opening = [900, 901], chat = [.. System, .. Question(1)];
        for (var turn = 2; turn < 8; turn++)
        {
            Assert.Equal(0, _history.Add([.. chat, .. opening]));
            chat = [.. chat, 900, .. Question(turn)];
        }
        Assert.Equal(0, _history.Add([.. System, .. Question(9)]));
    }

    [Fact]
    public void The_same_prompt_again_is_no_other_conversation()
    {
        for (var n = 0; n < 5; n++)
            Assert.Equal(0, _history.Add([.. System, .. Question(1)]));
        Assert.Equal(0, _history.Add([.. System, .. Question(2)]));
        Assert.Equal(0, _history.Add([.. System, .. Question(1)]));
    }

    [Fact]
    public void Old_conversations_are_forgotten()
    {
        _history.Add([.. System, .. Question(1)]);
        _history.Add([.. System, .. Question(2)]);
        for (var n = 0; n < PromptHistory.MaxPrompts; n++)
            _history.Add(Question(n + 3));
        Assert.Equal(0, _history.Add([.. System, .. Question(1)]));
    }

    private static int[] Question(int seed) => [.. Enumerable.Range(0, 12).Select(i => 1000 + seed * 20 + i)];
}
