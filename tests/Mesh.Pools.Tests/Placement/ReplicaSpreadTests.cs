using Mesh.Contracts.Experts;
using Mesh.Pools.Placement;

namespace Mesh.Pools.Tests.Placement;

public sealed class ReplicaSpreadTests
{
    private static readonly ExpertId Code = ExpertId.Parse("code");
    private static readonly Tenant First = new(new() { Id = Code, ModelPath = "/code.gguf" }, null), Second = Further(2), Third = Further(3);
    private static readonly WorkerProfile A = Worker("a"), B = Worker("b"), C = Worker("c");

    [Fact]
    public void Equal_workers_get_one_replica_each_in_whatever_order_they_are_listed_and_the_last_replica_waits()
    {
        var chosen = Choose([First, Second, Third], A, B);

        Assert.Contains(chosen, (string[])["a b -", "b a -"]);
        Assert.Equal(chosen, Choose([First, Second, Third], B, A));
    }

    [Fact]
    public void A_loaded_replica_keeps_its_worker_while_the_first_one_s_is_away_and_when_it_returns()
    {
        Tenant[] replicas = [First with { Worker = "a", IsLoaded = true }, Second with { Worker = "b", IsLoaded = true }];

        Assert.Equal("- b", Choose(replicas, A with { Hardware = null }, B));
        Assert.Equal("c b", Choose(replicas, A with { Hardware = null }, B, C));
        Assert.Equal("a b", Choose([First, replicas[1]], A, B));
    }

    [Theory]
    [InlineData("code", "code.2", "a b")]
    [InlineData("code.2", "code", "b a")]
    public void A_router_finds_the_replicas_where_another_has_loaded_them(string onA, string onB, string expected) =>
        Assert.Equal(expected, Choose([First, Second], Worker("a", onA), Worker("b", onB), C));

    [Fact]
    public void Of_two_on_one_worker_the_later_one_goes() => Assert.Equal("a b", Choose([First, Second], Worker("a", "code", "code.2"), B));

    [Fact]
    public void Routers_that_have_loaded_them_crosswise_come_to_the_same_choice()
    {
        WorkerProfile[] both = [Worker("a", "code", "code.2"), Worker("b", "code", "code.2")];

        Assert.Equal(
            Choose([First with { Worker = "a", IsLoaded = true }, Second with { Worker = "b", IsLoaded = true }], both),
            Choose([First with { Worker = "b", IsLoaded = true }, Second with { Worker = "a", IsLoaded = true }], both));
    }

    [Fact]
    public void A_worker_that_refuses_a_replica_does_not_get_it() => Assert.Equal("b -", Choose([First with { RefusedBy = ["a"] }, Second with { RefusedBy = ["a"] }], A, B));

    [Fact]
    public void One_replica_moves_to_a_faster_worker_that_comes() =>
        Assert.Equal("c b", Choose([First, Second], Worker("a", "code"), Worker("b", "code.2"), C with { Hardware = new("cuda", [new("GPU0", "a GPU", 24, 24, false)]) }));

    private static string Choose(Tenant[] replicas, params WorkerProfile[] workers) =>
        string.Join(' ', ReplicaSpread.Choose(replicas, workers, []).Select(worker => worker?.Key ?? "-"));

    private static Tenant Further(int number) => new(new() { Id = ExpertId.Parse($"code.{number}"), ReplicaOf = Code, ModelPath = "/code.gguf" }, null);

    private static WorkerProfile Worker(string key, params string[] loaded) =>
        new(key, key, new(Hardware.Cpu, []), new(key, 100)) { Experts = [.. loaded.Select(name => new LoadedExpert(ExpertId.Parse(name), 0))] };
}
