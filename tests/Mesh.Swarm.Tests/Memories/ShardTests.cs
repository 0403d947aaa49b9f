using System.Numerics.Tensors;
using System.Text;
using Mesh.Contracts.Labels;
using Mesh.Learning.Questions;
using Mesh.Swarm.Memories;
using Mesh.Swarm.Simulation;
using Mesh.Swarm.Units;
using Xunit.Abstractions;

namespace Mesh.Swarm.Tests.Memories;

public sealed class ShardTests(ITestOutputHelper output)
{
    private readonly World _world = new(1, domains: 8);
    private readonly LocalHosts _hosts = new(1);
    private readonly Question _question = QuestionReader.Read("one question", hasTools: false);

    [Fact]
    public async Task It_finds_most_of_the_ten_nearest_that_an_exact_search_finds()
    {
        var shard = new LocalSwarm(new()).Shard(0);
        var questions = Enumerable.Range(0, 8000).Select(i => _world.Ask(i % 8)).ToList();
        foreach (var (number, question) in questions.Index())
            await shard.KeepAsync(MemoryOf(number, question), default);

        var found = 0;
        for (var i = 0; i < 40; i++)
        {
            var cue = _world.Ask(i % 8);
            var tenth = questions.Select(q => TensorPrimitives.Dot(q.Direction.Span, cue.Direction.Span)).OrderDescending().ElementAt(9);
            found += (await shard.RecallAsync(new(cue.Embedding), default)).Take(10).Count(neighbour => neighbour.Similarity > tenth - 1e-5);
        }

        output.WriteLine($"Recall of the nearest 10 in 8,000: {found / 400.0:P1}");
        Assert.InRange(found / 400.0, 0.85, 1);
    }

    [Fact]
    public async Task A_full_shard_drops_the_unfit_before_the_old_and_a_repeat_brings_none_back()
    {
        var shard = new LocalSwarm(new() { MaxMemories = 3 }, _hosts).Shard(0);
        Memory[] memories = [MemoryOf(0), MemoryOf(1), MemoryOf(2) with { Fitness = -0.5f }, MemoryOf(3), MemoryOf(4)];

        foreach (var memory in memories[..4])
            await shard.KeepAsync(memory, default);
        Assert.Equal([0, 1, 3], await KeptAsync(shard));

        foreach (var memory in memories.Reverse())
            await shard.KeepAsync(memory, default);
        Assert.Equal([1, 3, 4], await KeptAsync(shard));
    }

    [Fact]
    public async Task Old_memories_are_collected_and_unfit_ones_sooner()
    {
        var shard = new LocalSwarm(new() { MemoryLife = TimeSpan.FromMinutes(100) }, _hosts).Shard(0);

        foreach (var memory in new[] { MemoryOf(0), MemoryOf(40), MemoryOf(41) with { Fitness = -0.5f }, MemoryOf(101) })
            await shard.KeepAsync(memory, default);

        Assert.Equal([40, 101], await KeptAsync(shard));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_text_is_stored_only_where_that_is_allowed_and_comes_back_as_external(bool allowed)
    {
        var shard = new LocalSwarm(new() { KeepsTexts = allowed }, _hosts).Shard(0);

        await shard.KeepAsync(MemoryOf(0) with { Text = "private words" }, default);

        var text = (await shard.RecallAsync(new(_question.Embedding, WithTexts: true), default)).Single().Text;
        Assert.Equal(allowed ? ("private words", Label.External) : (null, null), (text?.Value, text?.Label));
        Assert.Equal(allowed, _hosts.Stored().Values.Any(value => Encoding.UTF8.GetString(value).Contains("private words")));
    }

    [Fact]
    public async Task A_lesson_writes_few_pages_and_forgetting_leaves_nothing_in_the_store()
    {
        var (shard, writes) = (new LocalSwarm(new() { MaxMemories = 700 }, _hosts).Shard(0), new List<int>());
        _hosts.KillsAt = write =>
        {
            writes.Add(write.Bytes);
            return false;
        };
        for (var number = 0; number < 750; number++)
            await shard.KeepAsync(MemoryOf(number), default);
        Assert.InRange(writes.Max(), 1, 70_000);

        await shard.ForgetAsync([.. Enumerable.Range(0, 750).Where(number => number % 50 != 0).Select(number => MemoryOf(number).Example.Id)], default);
        Assert.Equal(Enumerable.Range(1, 14).Select(i => 50 * i), await KeptAsync(shard));
        Assert.Equal(["page-0", "shard"], _hosts.Stored().Keys.Select(key => key.Key).Order());
        Assert.InRange(writes.Max(), 1, 1_000_000);
    }

    private Memory MemoryOf(int minute, Question? question = null) =>
        new(new Example(new(minute, 0, 0, new byte[8]), DateTimeOffset.UnixEpoch.AddMinutes(minute), (question ?? _question).Embedding, 1, 1, [new("small", 1)]));

    /// <summary>The minutes of the memories in the store.</summary>
    private async Task<IEnumerable<int>> KeptAsync(IShard shard)
    {
        _hosts.Kill(0);
        return (await shard.RecallAsync(new(_question.Embedding), default)).Select(neighbour => (int)(neighbour.At - DateTimeOffset.UnixEpoch).TotalMinutes).Order();
    }
}
