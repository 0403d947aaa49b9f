using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;

namespace Mesh.Pools.Tests.Memory;

public sealed class ResidencyTests : IDisposable
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private readonly ToyMachine _machine = new(250, ("a", 100), ("b", 100), ("c", 100), ("big", 200), ("small", 20));

    public void Dispose() => _machine.Dispose();

    [Fact]
    public void The_idle_expert_that_was_used_longest_ago_makes_room()
    {
        foreach (var name in "a b a c".Split(' '))
            _machine.Use(name);

        Assert.Equal("a c", _machine.Loaded);
    }

    [Fact]
    public void A_worker_with_a_smaller_budget_makes_room_among_its_own_experts_and_counts_against_the_larger_budget()
    {
        foreach (var name in "x y".Split(' '))
            _machine.Add(name, 40, change: e => e with { Memory = _machine.Memory with { BudgetBytes = 50 }, Worker = "small" });

        foreach (var name in "big x y".Split(' '))
            _machine.Use(name);
        Assert.Equal("big y", _machine.Loaded);

        _machine.Use("small");
        Assert.Equal("small y", _machine.Loaded);
    }

    [Fact]
    public void No_more_are_unloaded_than_needed()
    {
        foreach (var name in "small big a".Split(' '))
            _machine.Use(name);

        Assert.Equal("a small", _machine.Loaded);
    }

    [Fact]
    public void Memory_is_given_only_when_the_worker_has_freed_it()
    {
        _machine.Use("big");

        using var next = _machine.Ask("a");
        Assert.False(next.IsGranted);
        _machine.Step("big");

        Assert.True(next.IsGranted);
    }

    [Fact]
    public void An_expert_that_answers_stays_but_takes_no_new_requests_while_another_waits_for_its_memory()
    {
        var running = _machine.Ask("big");
        _machine.Work();

        using var other = _machine.Ask("a");
        using var later = _machine.Ask("big");
        _machine.Work();
        Assert.Equal(("big", false, false), (_machine.Loaded, other.IsGranted, later.IsGranted));
        running.Dispose();
        _machine.Work();

        Assert.Equal(("a", true, false), (_machine.Loaded, other.IsGranted, later.IsGranted));
    }

    [Fact]
    public void A_request_that_gives_up_opens_the_expert_that_it_waited_for()
    {
        using var running = _machine.Ask("big");
        _machine.Work();
        var other = _machine.Ask("a");
        using var later = _machine.Ask("big");

        other.Dispose();

        Assert.True(later.IsGranted);
    }

    [Fact]
    public void One_load_serves_all_that_waited_for_it()
    {
        var running = _machine.Ask("big");
        _machine.Work();
        Hold[] waiting = [_machine.Ask("a"), _machine.Ask("big"), _machine.Ask("a")];

        running.Dispose();
        _machine.Work();

        Assert.Equal([true, false, true], waiting.Select(hold => hold.IsGranted));
    }

    [Fact]
    public void An_expert_that_need_not_go_answers_on_while_others_wait()
    {
        using var first = _machine.Ask("a");
        using var second = _machine.Ask("b");
        _machine.Work();

        using var waiting = _machine.Ask("c");
        using var more = _machine.Ask("b");

        Assert.Equal((false, true), (waiting.IsGranted, more.IsGranted));
    }

    [Fact]
    public void A_long_prompt_counts_and_so_does_a_cache_that_has_grown()
    {
        foreach (var name in "small a b".Split(' '))
            _machine.Use(name);

        _machine.Use("b", tokens: 50);
        Assert.Equal("a b", _machine.Loaded);
        using var answering = _machine.Ask("b");
        _machine.Report("b", e => e with { UsedBytes = 160 });
        _machine.Work();

        Assert.Equal("b", _machine.Loaded);
    }

    [Fact]
    public void Experts_on_one_file_and_worker_count_its_weights_once()
    {
        foreach (var name in "x y z".Split(' '))
            _machine.Add(name, 200, change: e => e with { Model = e.Model! with { Weights = new("file", 190, default, "llama", "") } });

        _machine.Use("x y z");

        Assert.Equal("x y z", _machine.Loaded);
        Assert.Equal((400, 250), Packing.Shortage([_machine["x"], _machine["y"] with { Worker = "other" }], 0));
    }

    [Fact]
    public void An_ensemble_has_the_first_members_that_fit_together() =>
        Assert.Equal(["a", "b", "small"], Packing.Fitting([.. "a big b c small".Split(' ').Select(name => _machine[name])], 0).Select(e => e.Id.Value));

    [Fact]
    public void Each_machine_has_its_own_budget()
    {
        _machine.Add("far", 200, change: e => e with { Memory = new("elsewhere", 200) });

        _machine.Use("big far");

        Assert.Equal("big far", _machine.Loaded);
    }

    [Theory]
    [InlineData(1, 2, 3, 1), InlineData(null, 2, 3, 2), InlineData(null, null, 3, 3)]
    public void Keep_alive_is_that_of_the_request_else_of_the_entry_else_of_the_machine(int? request, int? entry, int machine, int minutes)
    {
        _machine.Add("x", 1, entry * Minute, e => e with { KeepAlive = machine * Minute });
        var due = _machine.Time.GetUtcNow() + minutes * Minute;

        _machine.Use("x", keepAlive: request * Minute);
        _machine.Time.SetUtcNow(due - TimeSpan.FromSeconds(1));
        _machine.Work();
        Assert.Equal(("x", due), (_machine.Loaded, _machine.Residency.ExpiryOf(ExpertId.Parse("x"))));
        _machine.Time.Advance(TimeSpan.FromSeconds(2));
        _machine.Work();

        Assert.Equal("", _machine.Loaded);
    }

    [Fact]
    public void A_negative_keep_alive_or_none_keeps_an_expert_loaded()
    {
        _machine.Add("x", 1, Minute);

        _machine.Use("a");
        _machine.Use("x", keepAlive: Timeout.InfiniteTimeSpan);
        _machine.Time.Advance(TimeSpan.FromDays(100));
        _machine.Work();

        Assert.Equal("a x", _machine.Loaded);
    }

    [Fact]
    public void Unloading_waits_for_the_answers_that_run()
    {
        var running = _machine.Ask("a");
        _machine.Work();

        _machine.Residency.Unload([ExpertId.Parse("a")]);
        _machine.Work();
        Assert.Equal("a", _machine.Loaded);
        running.Dispose();
        _machine.Work();

        Assert.Equal("", _machine.Loaded);
    }

    [Fact]
    public void A_preload_takes_only_free_memory_unless_it_may_evict()
    {
        foreach (var name in "a b c".Split(' '))
            _machine.Residency.Preload(ExpertId.Parse(name), evicts: false);
        _machine.Work();
        Assert.Equal("a b", _machine.Loaded);

        _machine.Residency.Preload(ExpertId.Parse("big"), evicts: true);
        _machine.Work();

        Assert.Equal("big", _machine.Loaded);
    }

    [Fact]
    public void What_a_worker_had_loaded_before_the_router_started_counts()
    {
        _machine.Report("big", e => e with { State = ExpertState.Ready });

        _machine.Use("a");

        Assert.Equal("a", _machine.Loaded);
    }

    [Theory, InlineData(true, ""), InlineData(false, "a")]
    public void An_expert_that_was_lost_is_loaded_again_but_not_one_that_another_router_has_evicted(bool wasEvicted, string loaded)
    {
        _machine.Use("a");

        _machine.Report("a", e => e with { State = ExpertState.Unreachable });
        _machine.Report("a", e => e with { State = ExpertState.Unloaded, WasEvicted = wasEvicted });
        _machine.Work();

        Assert.Equal(loaded, _machine.Loaded);
    }

    [Fact]
    public async Task A_second_copy_takes_only_free_memory_and_is_recalled_for_a_request()
    {
        var recalled = new TaskCompletionSource();
        var copy = _machine.Residency.TryReserve(_machine.Memory, 200, recalled.SetResult)!;
        Assert.Null(_machine.Residency.TryReserve(_machine.Memory, 100));

        using var waiting = _machine.Ask("a");
        await recalled.Task.WaitAsync(Minute);
        Assert.False(waiting.IsGranted);
        copy.Dispose();

        Assert.True(waiting.IsGranted);
    }

    /// <summary>Eight clients ask without a pause, and the worker acts at random moments.</summary>
    [Theory, InlineData(1), InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(6)]
    public void Under_any_load_the_budget_holds_no_answer_is_cut_and_nobody_starves(int seed)
    {
        var random = new Random(seed);
        string[] names = ["a", "b", "c", "big", "small"], models = [.. names, "a b", "c small"];
        var clients = Enumerable.Range(0, 8).Select(_ => models[random.Next(models.Length)]).ToArray();
        var (holds, answering, answers) = (new Hold?[clients.Length], new bool[clients.Length], new int[clients.Length]);
        for (var step = 0; step < 20_000; step++)
        {
            _machine.Time.Advance(TimeSpan.FromMilliseconds(1));
            _machine.Step(names[random.Next(names.Length)]);
            var i = random.Next(clients.Length);
            if (holds[i] is null || answering[i])
            {
                // The next request comes before the last one ends, so the model is never idle.
                (var ended, holds[i]) = (holds[i], _machine.Ask(clients[i], random.Next(35), random.Next(20) == 0 ? TimeSpan.Zero : null));
                ended?.Dispose();
                (answering[i], answers[i]) = (false, answers[i] + 1);
            }
            else
                answering[i] = holds[i]!.IsGranted && IsLoaded(clients[i]);
            Assert.InRange(_machine.LoadedBytes, 0, 250);
            Assert.DoesNotContain(clients.Index(), client => answering[client.Index] && !IsLoaded(client.Item));
        }

        Assert.All(answers, count => Assert.InRange(count, 50, int.MaxValue));

        bool IsLoaded(string model) => model.Split(' ').All(name => _machine[name].State == ExpertState.Ready);
    }
}
