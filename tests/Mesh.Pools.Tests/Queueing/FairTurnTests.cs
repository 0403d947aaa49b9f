using Mesh.Contracts.Requests;
using Mesh.Pools.Queueing;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Pools.Tests.Queueing;

public sealed class FairTurnTests : IHaltSwitch, IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly Shutdown _shutdown = new(TimeSpan.Zero, TimeProvider.System, default);
    private GenerationQueue _queue = null!;

    bool IHaltSwitch.MaySpeak => true;

    CancellationToken IHaltSwitch.Halted => default;

    public void Dispose()
    {
        _queue.Dispose();
        _shutdown.Dispose();
    }

    [Fact]
    public async Task A_free_slot_goes_to_the_caller_who_was_served_least_and_a_callers_requests_keep_their_order()
    {
        Open(slots: 1);
        var first = await Enter("script");
        var (second, third, person, again) = (Enter("script"), Enter("script"), Enter("person", prompt: 100), Enter("person"));
        first.Charge(10);

        foreach (var (running, next) in new[] { (Task.FromResult(first), person), (person, second), (second, third), (third, again) })
        {
            Assert.False(next.IsCompleted);
            (await running).Dispose();
            await next;
        }
    }

    [Fact]
    public async Task An_idle_caller_saves_nothing_up()
    {
        Open(slots: 1);
        var first = await Enter("script");
        var second = Enter("script");
        first.Charge(10_000);
        var (person, again) = (Enter("person"), Enter("person"));
        first.Charge(1);
        first.Dispose();

        (await person).Charge(2);
        (await person).Dispose();

        await second;
        Assert.False(again.IsCompleted);
    }

    [Fact]
    public async Task A_newcomer_does_not_pay_for_the_prompts_that_a_flood_finds_in_the_cache()
    {
        Open(slots: 1);
        var first = await Enter("script");
        var (second, _) = (Enter("script", prompt: 4000), Enter("script", prompt: 4000));
        first.Dispose();
        var (running, _) = (await second, Enter("person"));
        running.Charge(-3990);
        Assert.True(Step(running));
    }

    [Fact]
    public async Task Room_that_nobody_waited_for_makes_no_debt()
    {
        Open(slots: 2);
        var (_, batch) = (await Enter("slow"), await Enter("person", prompt: 100_000));
        batch.Charge(100_000);
        batch.Dispose();
        var (running, _, _) = (await Enter("script"), Enter("script"), Enter("person"));
        Assert.True(Step(running));
    }

    [Fact]
    public async Task Flex_requests_that_cannot_be_paused_leave_half_of_the_slots()
    {
        Open(slots: 4);
        var flex = Enumerable.Range(0, 4).Select(_ => _queue.EnterAsync(1, default, new(new("batch", IsFlex: true)))).ToArray();
        await Task.WhenAll(flex[0], flex[1], Enter("person"), Enter("person"));
        Assert.Equal((4, 2), (_queue.Running, _queue.Waiting));
    }

    [Fact]
    public async Task A_large_request_displaces_no_caller_who_has_less_waiting()
    {
        Open(slots: 4, queued: 4);
        await _queue.EnterAsync(4, default, new(new("server")));
        var others = "abcd".Select(caller => Enter($"{caller}")).ToArray();
        await RefusedAsync(Enter("large", count: 4));
        Assert.DoesNotContain(others, one => one.IsCompleted);
    }

    [Fact]
    public async Task Requests_that_waited_elsewhere_keep_the_order_of_their_arrival()
    {
        Open(slots: 1);
        var running = await Enter("script");
        var (later, earlier) = (_queue.EnterAsync(1, default, new(new("script")) { At = 2 }), _queue.EnterAsync(1, default, new(new("script")) { At = 1 }));

        running.Dispose();

        await earlier;
        Assert.False(later.IsCompleted);
    }

    [Fact]
    public async Task A_newcomer_pauses_one_answer_which_outlasts_the_timeout_and_goes_on_first()
    {
        Open(slots: 2);
        var (one, other) = (await Enter("script"), await Enter("script"));
        Assert.False(Step(one));
        var person = Enter("person");

        Assert.Equal((true, false), (Step(one), Step(other)));
        var paused = one.PauseAsync(default);
        await person;
        _time.Advance(TimeSpan.FromHours(1));
        var next = Enter("script");
        (await person).Dispose();

        await paused;
        Assert.False(next.IsCompleted);
    }

    [Theory, InlineData(1), InlineData(3), InlineData(4)]
    public void Two_floods_do_not_pause_each_other_token_by_token(int slots)
    {
        const int Rounds = 2000;
        Open(slots);
        using var all = new Slots(_queue.Limits, null, _time);
        Ticket[] tickets = [.. Enumerable.Range(0, 2 * slots).Select(i => new Ticket(1, new(new(i < slots ? "a" : "b"))))];
        foreach (var ticket in tickets)
            _ = all.TakeAsync(ticket);
        var pauses = 0;

        for (var round = 0; round < Rounds; round++)
            foreach (var ticket in Array.FindAll(tickets, one => one.State == TicketState.Running))
            {
                all.Charge(ticket, 1);
                if (all.IsDue(ticket))
                    (pauses, _) = (pauses + 1, all.PauseAsync(ticket));
            }

        Assert.InRange(pauses, 1, slots + (slots % 2 * slots * Rounds / PauseRule.FullSlice));
        Assert.InRange(tickets[0].Share!.Served - tickets[^1].Share!.Served, -2 * PauseRule.FullSlice, 2 * PauseRule.FullSlice);
    }

    [Fact]
    public async Task A_request_for_several_answers_pauses_as_many()
    {
        Open(slots: 4);
        QueueSlot[] flood = [await Enter("script"), await Enter("script"), await Enter("script"), await Enter("script")];
        var person = Enter("person", count: 2);

        var due = Array.FindAll(flood, Step);
        Array.ForEach(due, slot => _ = slot.PauseAsync(default));

        await person;
        Assert.Equal((2, 4, 2), (due.Length, _queue.Running, _queue.Waiting));
    }

    [Fact]
    public async Task A_full_queue_refuses_the_newest_request_of_the_caller_who_filled_it()
    {
        Open(slots: 1, queued: 2);
        await Enter("script");
        var (older, newest) = (Enter("script"), Enter("script"));
        await RefusedAsync(Enter("script"));

        var person = Enter("person");

        await RefusedAsync(newest);
        await RefusedAsync(Enter("script"));
        await RefusedAsync(Enter("person"));
        Assert.Equal((false, false, 2), (older.IsCompleted, person.IsCompleted, _queue.Waiting));
    }

    [Fact]
    public async Task A_paused_answer_is_not_refused_and_a_newcomer_needs_no_place_in_the_queue()
    {
        Open(slots: 1, queued: 0);
        var running = await Enter("script");
        var person = Enter("person");
        Assert.True(Step(running));
        var paused = running.PauseAsync(default);

        await RefusedAsync(Enter("third"));
        (await person).Dispose();

        await paused;
    }

    [Fact]
    public async Task Flex_is_paused_first_also_for_its_own_caller_and_starts_last()
    {
        Open(slots: 2);
        var (usual, flex) = (await Enter("script"), await Enter("person", isFlex: true));
        var laterFlex = Enter("third", isFlex: true);
        Assert.Equal((false, false), (Step(usual), Step(flex)));
        var (person, script) = (Enter("person"), Enter("script"));

        Assert.Equal((false, true), (Step(usual), Step(flex)));
        var paused = flex.PauseAsync(default);
        (await person).Dispose();

        await script;
        Assert.False(paused.IsCompleted || laterFlex.IsCompleted);
    }

    [Fact]
    public async Task Flex_is_dropped_first_from_a_full_queue_and_displaces_nobody()
    {
        Open(slots: 1, queued: 3);
        await Enter("script");
        var flex = Enter("person", isFlex: true);
        Task[] waiting = [Enter("script"), Enter("script"), Enter("script")];

        await RefusedAsync(flex);
        await RefusedAsync(Enter("third", isFlex: true));
        Assert.DoesNotContain(waiting, one => one.IsCompleted);
    }

    [Fact]
    public async Task A_token_allocates_nothing_while_others_wait()
    {
        Open(slots: 2);
        var (one, _, _, _) = (await Enter("a"), await Enter("b"), Enter("a"), Enter("b"));
        Step(one);
        var before = GC.GetAllocatedBytesForCurrentThread();

        for (var token = 0; token < 1000; token++)
            Step(one);

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    [Fact]
    public void The_table_of_callers_is_bounded()
    {
        Open(slots: 1);
        var (line, staying) = (new FairLine(), new Ticket(1, default));
        line.Open(staying);
        for (var i = 0; i < 2 * FairLine.MaxIdle; i++)
        {
            var ticket = new Ticket(1, new(new($"{i}")));
            line.Open(ticket);
            line.Close(ticket);
        }

        Assert.Equal(FairLine.MaxIdle + 1, line.Callers);
        line.Close(staying);
        Assert.Equal(0, line.Callers);
    }

    private static bool Step(QueueSlot slot)
    {
        slot.Charge(1);
        return slot.IsDue();
    }

    private static async Task RefusedAsync(Task entering) => Assert.Equal(ErrorKind.Busy, (await Assert.ThrowsAsync<ApiException>(() => entering)).Kind);

    private void Open(int slots, int queued = 16)
    {
        var limits = new QueueLimits(slots, queued, TimeSpan.FromMinutes(1), 0.1);
        _queue = new(limits, new(limits, _time), _shutdown, this, _time);
    }

    private Task<QueueSlot> Enter(string caller, int count = 1, int prompt = 0, bool isFlex = false) =>
        _queue.EnterAsync(count, default, new(new(caller, isFlex)) { PromptTokens = prompt, CanPause = true }).WaitAsync(TimeSpan.FromMinutes(1));
}
