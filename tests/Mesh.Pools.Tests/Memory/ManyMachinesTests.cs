using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;

namespace Mesh.Pools.Tests.Memory;

public sealed class ManyMachinesTests
{
    [Fact]
    public void A_request_and_a_report_allocate_no_more_among_thousands_of_machines_than_among_ten() => Assert.InRange(BytesAmong(2000), 1, 2 * BytesAmong(10));

    [Fact]
    public void Of_thousands_of_experts_those_are_left_out_that_their_own_machine_cannot_hold()
    {
        using var mesh = new ToyMachine(0, ("a", 100));
        ExpertStatus[] experts = [.. Enumerable.Range(0, 6000).Select(i => mesh["a"] with { Id = ExpertId.Parse($"e{i}"), Memory = new($"m{i / 3}", 250) })];

        Assert.Equal(experts.Where((_, i) => i % 3 < 2).Select(e => e.Id), Packing.Fitting(experts, 0).Select(e => e.Id));
        Assert.Equal((300, 250), Packing.Shortage(experts, 0));
    }

    [Fact]
    public void A_waiting_request_follows_its_expert_to_another_machine()
    {
        using var mesh = new ToyMachine(100, ("a", 100), ("b", 100));
        mesh.Add("c", 100, change: e => e with { Memory = new("there", 100) });
        var (here, there) = (mesh.Ask("a"), mesh.Ask("c"));
        mesh.Work();
        using var waiting = mesh.Ask("b");

        mesh.Report("b", e => e with { Memory = new("there", 100) });
        here.Dispose();
        Assert.False(waiting.IsGranted);
        there.Dispose();
        mesh.Work();

        Assert.Equal((true, "a b"), (waiting.IsGranted, mesh.Loaded));
    }

    private static long BytesAmong(int machines)
    {
        using var mesh = new ToyMachine(0);
        for (var i = 0; i < machines; i++)
            mesh.Add($"e{i}", 100, change: e => e with { State = ExpertState.Ready, Memory = new($"m{i}", 250) });
        var before = GC.GetAllocatedBytesForCurrentThread();
        mesh.Ask("e1 e2").Dispose();
        mesh.Report("e3", same => same);
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
