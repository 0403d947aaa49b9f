using Mesh.Pools.Queueing;

namespace Mesh.Pools.Tests.Queueing;

/// <summary>Random traffic. In each round every running request gets a token for each of its slots.</summary>
public sealed class SlotsTests
{
    private const int MaxPrompt = 200, MaxTokens = 400;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, 20)];

    [Theory, MemberData(nameof(Seeds))]
    public void No_slot_is_lost_or_exceeded_and_every_request_ends_whenever_others_give_up(int seed)
    {
        var random = new Random(seed);
        var (most, queued) = (random.Next(1, 9), random.Next(0, 12));
        using var traffic = new Traffic(most, queued);
        for (var round = 0; round < 3000 || traffic.Open.Count > 0; round++)
        {
            Assert.True(round < 100_000, "A request starves.");
            if (round < 3000 && random.Next(10) == 0)
                traffic.Add(new($"{random.Next(5)}", IsFlex: random.Next(5) == 0), random, random.Next(4) == 0 ? random.Next(1, most + 1) : 1, random.Next(5) > 0);
            if (round < 3000 && traffic.Open.Count > 0 && random.Next(20) == 0 && traffic.Open[random.Next(traffic.Open.Count)].Ticket is var chosen)
            {
                if (random.Next(2) == 0)
                    traffic.End(chosen);
                else if (chosen.Starts > 0)
                    traffic.Slots.Leave(chosen);
            }
            foreach (var away in traffic.Open.FindAll(one => one.Ticket.State == TicketState.Away && random.Next(5) == 0))
                _ = traffic.Slots.TakeAsync(away.Ticket);
            traffic.Round(random);

            var tickets = traffic.Open.ConvertAll(one => one.Ticket);
            var waiting = tickets.FindAll(one => one.State == TicketState.Waiting);
            Assert.Equal((tickets.Sum(one => one.Places), waiting.Sum(one => one.Count)), (traffic.Slots.Running, traffic.Slots.Waiting));
            var kept = waiting.TrueForAll(one => one.IsFlex) && waiting.Exists(one => !one.Arrival.CanPause) ? most / 2 : 0;
            Assert.InRange(traffic.Slots.Running, waiting.Count == 0 ? 0 : most - kept - waiting.Max(one => one.Count) + 1, most);
            Assert.InRange(waiting.Where(one => one.Starts == 0).Sum(one => one.Count), 0, queued + most);
        }
        Assert.Equal((0, 0), (traffic.Slots.Running, traffic.Slots.Waiting));
    }

    /// <summary>The bound is that of Sheng et al., theorem 4.4: twice the tokens that the running requests can have.</summary>
    [Theory, MemberData(nameof(Seeds))]
    public void Callers_who_keep_waiting_get_the_same_service_however_many_requests_they_send(int seed)
    {
        var random = new Random(seed);
        var (most, callers) = (random.Next(1, 5), random.Next(2, 6));
        using var traffic = new Traffic(most, queued: 1000);
        Requester[] all = [.. Enumerable.Range(0, callers).Select(i => new Requester($"{i}"))];
        for (var round = 0; round < 12_000; round++)
        {
            foreach (var (i, caller) in round % 10 == 0 ? all.Index() : [])
                for (var open = traffic.Open.Count(one => one.Ticket.Arrival.Requester == caller); open < (most + 3) * (i + 1); open++)
                    traffic.Add(caller, random, 1, canPause: seed % 2 == 0);
            traffic.Round(random);
        }

        var served = all.Select(caller => traffic.Served.GetValueOrDefault(caller)).ToList();
        Assert.InRange(served.Max() - served.Min(), 0, 2 * most * (MaxPrompt + MaxTokens));
    }

    [Fact]
    public void The_lines_of_a_batch_keep_no_person_waiting_and_begin_only_in_free_slots()
    {
        using var traffic = new Traffic(most: 2, queued: 10);
        var (random, batch) = (new Random(1), new Requester("ann", IsFlex: true) { IsBatch = true });
        foreach (var requester in (Requester[])[batch, batch, batch, new("bob"), new("bob"), new("bob")])
            traffic.Add(requester, random, 1, canPause: true);
        Assert.Equal([1, 1, 0, 1, 1, 0], traffic.Open.Select(one => one.Ticket.Places));
        traffic.End(traffic.Open[0].Ticket);
        Assert.Equal([1, 0, 1, 1, 0], traffic.Open.Select(one => one.Ticket.Places));
    }

    private sealed class Traffic(int most, int queued) : IDisposable
    {
        public Slots Slots { get; } = new(new(most, queued, TimeSpan.FromMinutes(1), 0.1), null, TimeProvider.System);
        public List<Request> Open { get; } = [];
        public Dictionary<Requester, long> Served { get; } = [];

        public void Add(Requester requester, Random random, int count, bool canPause)
        {
            var ticket = new Ticket(count, new(requester) { PromptTokens = random.Next(MaxPrompt), CanPause = canPause });
            Open.Add(new(ticket, random.Next(1, MaxTokens)));
            _ = Slots.TakeAsync(ticket);
            foreach (var refused in Open.FindAll(one => one.Ticket.Turn!.Task is { IsCompleted: true, Result: false }))
            {
                Assert.Equal(0, refused.Ticket.Starts);
                End(refused.Ticket);
            }
        }

        public void End(Ticket ticket)
        {
            Slots.End(ticket);
            Open.RemoveAll(one => one.Ticket == ticket);
        }

        public void Round(Random random)
        {
            foreach (var request in Open.FindAll(one => one.Ticket.State == TicketState.Running))
            {
                var (ticket, requester) = (request.Ticket, request.Ticket.Arrival.Requester);
                Assert.True(ticket.Turn!.Task.IsCompleted);
                Served[requester] = Served.GetValueOrDefault(requester) + ticket.Places + (request.Written == 0 ? ticket.Arrival.PromptTokens : 0);
                Slots.Charge(ticket, ticket.Places);
                if (++request.Written == request.Length)
                    End(ticket);
                // Some are slow to pause, so that they can be given up in between.
                else if (ticket.Arrival.CanPause && Slots.IsDue(ticket) && random.Next(2) == 0)
                    _ = Slots.PauseAsync(ticket);
            }
        }

        public void Dispose() => Slots.Dispose();
    }

    private sealed record Request(Ticket Ticket, int Length)
    {
        public int Written { get; set; }
    }
}
