using Mesh.Contracts.Experts;
using Mesh.Inference.Splitting;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Splitting;

public sealed class SplitPlanTests
{
    private const long Large = 1L << 40;
    private const int Tokens = 2048;
    private static readonly InferenceOptions Options = new();

    private SplitModel Deep => field ??= SplitModel.Open(TodayModels.Variant("llama-128"));

    [SkippableFact]
    public void Layers_go_by_speed_and_the_head_counts()
    {
        Assert.Equal([96, 32], Plan([Room("a") with { Speed = 3 }, Room("b") with { IsLocal = true }]).Stages.Select(stage => stage.Layers.Count));

        var model = SplitModel.Open(TodayModels.Path("qwen35-9b"));
        Assert.Equal([18, 14], SplitPlan.Make(model, [Room("a"), Room("b")], 2, Tokens, Tokens, Options).Stages.Select(stage => stage.Layers.Count));
    }

    [SkippableFact]
    public void The_worker_and_a_GPU_are_preferred_and_the_GPU_fills_first()
    {
        var plan = Plan([Room("large", 2 * Large), Room("worker") with { IsLocal = true }, Room("gpu") with { GpuBytes = Bytes(100) }]);

        Assert.Equal(["gpu", "worker"], plan.Stages.Select(stage => stage.Room.Host));
        Assert.InRange(plan.Stages[0].Layers.Count, 113, 115);
    }

    [SkippableTheory, InlineData(44, 3, 8192), InlineData(30, 2, 2048)]
    public void One_more_host_is_taken_only_if_that_reaches_a_usual_context(int layers, int stages, int tokens)
    {
        var plan = SplitPlan.Make(Deep, [.. "abcdef".Select(name => Room($"{name}", Bytes(layers, 8192)))], 2, Tokens, 8192, Options);

        Assert.Equal(stages, plan.Stages.Count);
        Assert.InRange(plan.ContextLength, tokens, 8192);
    }

    [SkippableFact]
    public void A_large_host_gives_the_longest_context_and_keeps_most_of_its_memory()
    {
        var plan = SplitPlan.Make(Deep, [Room("a"), Room("b")], 2, Tokens, int.MaxValue, Options);

        Assert.Equal(32768, plan.ContextLength);
        Assert.All(plan.Stages, stage => Assert.InRange((double)stage.MemoryBytes / Deep.MemoryBytes(stage.Layers, 32768, Options), 1.5, 3));
        Assert.Equal(8192, SplitPlan.Make(Deep, [Room("a")], 1, Tokens, int.MaxValue, new() { Deterministic = true }).ContextLength);
    }

    [SkippableTheory, InlineData(10, true), InlineData(6, false)]
    public void Thousands_of_hosts_make_no_chain_longer_than_the_limit(int layers, bool fits)
    {
        var (random, most) = (new Random(1), Bytes(layers));
        StageRoom[] rooms = [.. Enumerable.Range(0, 5000).Select(i => new StageRoom($"{i}", random.NextInt64(most), 0, 1 + random.Next(8)) { Kept = [new(i % 120, 1 + i % 7)] })];

        var plan = SplitPlan.Make(Deep, rooms, 2, Tokens, int.MaxValue, Options);

        Assert.Equal(fits, plan.MissingBytes == 0);
        Assert.InRange(plan.Stages.Count, fits ? 13 : 0, fits ? Chain.MaxStages : 0);
    }

    [SkippableTheory, Trait("Suite", "Full"), InlineData("gemma3-14"), InlineData("qwen35-nextn"), InlineData("gemma4-moe")]
    public void Random_hosts_get_the_shortest_chain_that_exists_and_keep_it(string variant)
    {
        var model = SplitModel.Open(TodayModels.Variant(variant));
        var needs = new StageNeeds(model.SizesWith(Options), Tokens);
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            StageRoom[] rooms = [.. Enumerable.Range(0, random.Next(1, 6)).Select(i => RandomRoom(i, random, model, needs.WholeBytes))];
            var plan = Make(rooms);
            Assert.Equal((seed, Fewest(needs, rooms, 0) ?? 0), (seed, plan.Stages.Count));
            if (plan.Stages.Count == 0)
            {
                Assert.NotEmpty(Make([.. rooms, Room("new", plan.MissingBytes)]).Stages);
                Assert.Empty(Make([.. rooms, Room("new", plan.MissingBytes - 1)]).Stages);
                continue;
            }
            Assert.Equal(plan.Stages.Select(stage => stage.Layers.First).Append(model.Layers), plan.Stages.Select(stage => stage.Layers.End).Prepend(0));
            Assert.Distinct(plan.Stages.Select(stage => stage.Room.Host));
            Assert.All(plan.Stages, stage => Assert.InRange(stage.MemoryBytes, model.MemoryBytes(stage.Layers, plan.ContextLength, Options), stage.Room.Bytes));
            Assert.All(plan.Stages, stage => Assert.InRange(model.FileOf(stage.Layers).Length, 1, stage.Room.DiskBytes));

            StageRoom[] again = [Room("spare", needs.WholeBytes - 1) with { Speed = 9 }, .. plan.Stages.Select(stage => stage.Room with { Kept = [stage.Layers, new(0, 2)] })];
            var lost = plan.Stages[random.Next(plan.Stages.Count)].Room.Host;
            Assert.Equal(Places(plan), Places(Make(again)));
            Assert.Equal([("whole", new LayerRange(0, model.Layers))], Places(Make([.. again, Room("whole")])));
            Assert.Equal(Places(plan).Select(place => place.Host == lost ? ("spare", place.Layers) : place), Places(Make([.. again.Where(room => room.Host != lost)])));
        }

        SplitPlan Make(StageRoom[] rooms) => SplitPlan.Make(model, rooms, 1, Tokens, Tokens, Options);
    }

    private static StageRoom RandomRoom(int index, Random random, SplitModel model, long whole) => new($"{index}", random.NextInt64(whole / 2, whole), 0, 1 + random.Next(4))
    {
        GpuBytes = random.Next(2) * whole / 4,
        IsLocal = index == 0 && random.Next(2) == 0,
        DiskBytes = random.Next(4) == 0 ? random.NextInt64(model.File.Length) : long.MaxValue,
    };

    /// <summary>Tries every chain.</summary>
    private static int? Fewest(StageNeeds needs, StageRoom[] rooms, int first) => first == needs.Layers ? 0
        : 1 + rooms.Min(room => needs.From(first).Where(need => needs.Fits(need, room)).Min(need => Fewest(needs, [.. rooms.Except([room])], need.Layers.End)));

    private static IEnumerable<(string Host, LayerRange Layers)> Places(SplitPlan plan) => plan.Stages.Select(stage => (stage.Room.Host, stage.Layers));

    private static StageRoom Room(string host, long bytes = Large) => new(host, bytes, 0, 1);

    private long Bytes(int layers, int tokens = Tokens) => Deep.MemoryBytes(new(0, layers), tokens, Options);

    private SplitPlan Plan(StageRoom[] rooms) => SplitPlan.Make(Deep, rooms, 2, Tokens, Tokens, Options);
}
