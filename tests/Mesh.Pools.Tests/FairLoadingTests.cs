using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools.Queueing;
using Mesh.Simulation.Time;

namespace Mesh.Pools.Tests;

/// <summary>A worker with memory for one of two models, two slots and 40 places in the queue. The clock is virtual.</summary>
public sealed class FairLoadingTests
{
    private readonly VirtualTime _time = new(1);
    private readonly SimulatedRouter _router;
    private readonly List<string> _ended = [];

    public FairLoadingTests()
    {
        _router = new(_time, LostWorkerTests.CardOf, _time.Random, maxQueued: 40);
        _router.Hosts.Load = _ => Task.Delay(TimeSpan.FromSeconds(2), _time);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_flood_on_one_model_makes_way_for_another_callers_model_and_loses_no_request(bool isFlex) => Run(async () =>
    {
        var flood = Enumerable.Range(0, 20).Select(_ => AnswerAsync("a", new("script", isFlex))).ToList();
        await Task.Delay(TimeSpan.FromSeconds(3), _time);

        await Task.WhenAll(flood.Append(AnswerAsync("b", new("person"))));

        Assert.Equal(2, _ended.IndexOf("b"));
    });

    [Fact]
    public void Two_floods_on_two_models_take_turns() => Run(async () =>
    {
        await Task.WhenAll(Enumerable.Range(0, 16).Select(i => i < 8 ? AnswerAsync("a", new("one")) : AnswerAsync("b", new("other"))));

        Assert.Equal(4, _ended.Take(8).Count(model => model == "a"));
    });

    [Fact]
    public void Flex_waits_until_the_model_in_its_way_is_idle_and_holds_nobody_up() => Run(async () =>
    {
        var first = AnswerAsync("a", new("person"));
        await Task.Delay(TimeSpan.FromSeconds(3), _time);
        var flex = AnswerAsync("b", new("script", IsFlex: true));
        await Task.Delay(TimeSpan.FromSeconds(1), _time);

        await Task.WhenAll(first, flex, AnswerAsync("a", new("person")));

        Assert.Equal(["a", "a", "b"], _ended);
    });

    [Fact]
    public void Where_too_many_wait_for_a_load_the_caller_with_the_most_loses_its_newest() => Run(async () =>
    {
        var flood = Enumerable.Range(0, 42).Select(_ => AnswerAsync("a", new("script"))).ToList();
        await Task.Delay(TimeSpan.FromSeconds(1), _time);
        await Assert.ThrowsAnyAsync<ApiException>(() => AnswerAsync("a", new("script")));

        await AnswerAsync("a", new("person"));

        Assert.Equal([41], flood.Index().Where(one => one.Item.IsFaulted).Select(one => one.Index));
        Assert.InRange(_ended.Count, 1, 4);
        await Task.WhenAll(flood.Where(one => !one.IsFaulted));
    });

    private async Task AnswerAsync(string model, Requester requester)
    {
        using var lease = await _router.Models.LeaseAsync(model, new(ModelUse.Write) { Requester = requester }, default);
        await lease.LoadAsync(1, 1, default);
        await lease.EnterAsync(1, isBackground: false, default, promptTokens: 10);
        Assert.Contains(_router.Models.Ready, peer => peer.Id.Value == model);
        await Task.Delay(TimeSpan.FromSeconds(2.5), _time);
        _ended.Add(model);
    }

    private void Run(Func<Task> test) => _time.Run(async () =>
    {
        _router.Hosts.Add(SimulatedHosts.Worker("worker", 15));
        await _router.StartAsync(SimulatedRouter.CatalogueOf(((string[])["a", "b"]).Select(name => new ExpertSpec { Id = ExpertId.Parse(name), ModelPath = $"/{name}" })));
        await _router.UntilAsync(() => _router.Table.Now.All.All(row => row.Card is not null));
        await test();
        await _router.StopAsync();
    });
}
