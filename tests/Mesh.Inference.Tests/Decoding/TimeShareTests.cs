using Mesh.Contracts.Steps;
using Mesh.Inference.Decoding;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Decoding;

public sealed class TimeShareTests
{
    private const int Long = 3072;

    [Theory]
    [InlineData("dense", 1), InlineData("mixture", 1), InlineData("hybrid", 1), InlineData("exact", 1), InlineData("dense", 2)]
    public void A_short_request_takes_a_fifth_of_a_long_prompt_and_costs_it_little(string kind, int stages)
    {
        var (lanes, alone) = (new SimulatedLanes(kind, stages), TimeAlone(kind, stages));
        var (reader, asker) = (lanes.Add(Long), lanes.Add(40, tokens: 16, at: 300));
        lanes.RunUntil(reader, asker);
        Assert.InRange(asker.EndedAt, 0, alone / 5);
        Assert.InRange(reader.EndedAt, alone, alone * 1.15);
    }

    [Theory, InlineData("dense"), InlineData("mixture"), InlineData("hybrid"), InlineData("exact")]
    public void An_endless_answer_gets_half_of_the_time_and_the_prompt_keeps_whole_tiles(string kind)
    {
        var lanes = new SimulatedLanes(kind);
        lanes.Add(1, tokens: int.MaxValue);
        var reader = lanes.Add(Long);
        lanes.RunUntil(reader);
        Assert.InRange(reader.EndedAt / TimeAlone(kind), 1.8, 2.1);
        Assert.All(lanes.Batches.Select(batch => batch.Sum()).Where(tokens => tokens > 2).SkipLast(1),
            tokens => Assert.Equal(0, tokens % PromptChunk.Tile));
    }

    [Theory, InlineData(20, 4.2), InlineData(50, 2.3), InlineData(300, 2.3)]
    public void A_long_prompt_goes_on_however_many_short_ones_come(int tokens, double slowdown)
    {
        var lanes = new SimulatedLanes();
        var reader = lanes.Add(Long);
        for (var i = 0; i < 250; i++)
            lanes.Add(tokens, tokens: 8, at: 100 * i);
        lanes.RunUntil(reader);
        Assert.InRange(reader.EndedAt / TimeAlone(), 1.5, slowdown);
    }

    [Fact]
    public void The_shortest_prompt_ends_first()
    {
        var lanes = new SimulatedLanes();
        SimulatedLanes.User[] users = [lanes.Add(Long), lanes.Add(900), lanes.Add(100), lanes.Add(400)];
        lanes.RunUntil(users);
        Assert.Equal([2, 3, 1, 0], users.OrderBy(user => user.EndedAt).Select(user => user.Id));
    }

    [Theory, InlineData(120, 2), InlineData(500_000, 1)]
    public void A_far_or_stalled_session_is_soon_no_longer_waited_for(int way, int waits)
    {
        var lanes = new SimulatedLanes();
        lanes.Add(8, tokens: 1000, at: 300, way);
        lanes.RunUntil(lanes.Add(Long));
        Assert.InRange(lanes.Waited, waits * 20, waits * 100);
    }

    [Theory, InlineData(40), InlineData(200), InlineData(1000)]
    public void Equal_users_lose_next_to_nothing_against_full_batches(int prompt)
    {
        const int Users = 8, Tokens = 64;
        var lanes = new SimulatedLanes();
        var users = Enumerable.Range(0, Users).Select(_ => lanes.Add(prompt, Tokens)).ToArray();
        lanes.RunUntil(users);
        // Without a batch window, the answers form two groups.
        var best = 10 * Users * (prompt + Tokens - 1) + 20 * (Users * prompt / PromptChunk.Tile + 2 * Tokens);
        Assert.InRange(users.Max(user => user.EndedAt), 0, best * 1.03);
    }

    [Fact]
    public void With_recurrent_and_sliding_layers_the_steps_of_a_batch_are_equal()
    {
        var lanes = new SimulatedLanes("hybrid");
        lanes.RunUntil(lanes.Add(1000), lanes.Add(5, tokens: 30), lanes.Add(9, tokens: 30), lanes.Add(70, tokens: 30));
        Assert.All(lanes.Batches, batch => Assert.True(batch.Length == 1 || batch.Max() == 1));
    }

    [Fact]
    public void PromptShare_sets_how_long_answers_pause()
    {
        var lanes = new SimulatedLanes(options: new() { PromptShare = TimeSpan.FromSeconds(2.5) });
        lanes.Add(1, tokens: int.MaxValue);
        lanes.RunUntil(lanes.Add(Long));
        Assert.Equal(256, lanes.Batches.Max(batch => batch.Sum()));
    }

    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData("qwen3", false), InlineData("qwen35moe", false), InlineData("gemma4", false), InlineData("qwen3", true)]
    public async Task A_short_answer_ends_before_a_long_prompt_that_came_first(string family, bool isExact)
    {
        await using var expert = await Session.LoadAsync(
            TodayModels.Path(family), new() { Threads = 1, BatchTokens = 64, Deterministic = isExact });
        using var fresh = new FreshReader(TodayModels.Path(family));
        var (text, question, asker) = (fresh.Message(new(1), 6000), fresh.Message(new(2), 100), new Session(expert));
        var reading = new Session(expert).StepAsync(0, text);
        var answer = await asker.GreedyAsync(question, 8);
        Assert.False(reading.IsCompleted);
        Assert.Equal(StepStatus.Ok, (await reading).Status);
        Session.AssertNear(fresh.LastRows(text, 1)[0], (await reading).Distributions[0]);
        Session.AssertNear(fresh.LastRows([.. question, .. answer[..^1]], 1)[0], asker.Reply.Distributions[0]);
    }

    private static double TimeAlone(string kind = "dense", int stages = 1)
    {
        var lanes = new SimulatedLanes(kind, stages);
        var reader = lanes.Add(Long);
        lanes.RunUntil(reader);
        return reader.EndedAt;
    }
}
