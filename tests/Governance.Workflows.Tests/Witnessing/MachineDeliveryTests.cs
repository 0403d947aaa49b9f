using System.Collections.Concurrent;
using Governance.Workflows.Witnessing;
using Mesh.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Governance.Workflows.Tests.Witnessing;

public sealed class MachineDeliveryTests
{
    [Fact]
    public async Task A_crowd_is_told_a_few_at_a_time_and_those_that_failed_are_remembered()
    {
        var (delivery, told, slow) = (new MachineDelivery(new FakeTimeProvider()), new ConcurrentQueue<string>(), new TaskCompletionSource());
        delivery.Send(Enumerable.Range(0, 100).Select(number => $"m{number}").Append("m99"), async machine =>
        {
            told.EnqueueAndRaise(machine);
            await slow.Task;
            return machine != "m7";
        });
        await Signals.UntilAsync(() => told.Count >= MachineDelivery.MostAtOnce);
        Assert.Equal(MachineDelivery.MostAtOnce, told.Count);

        slow.SetResult();
        await delivery.Sending;
        Assert.Equal(100, told.Count);
        Assert.Equal(["m7"], delivery.TakeFailed());
    }

    [Fact]
    public async Task A_machine_that_keeps_refusing_is_retried_after_pauses_that_double()
    {
        var time = new FakeTimeProvider();
        var delivery = new MachineDelivery(time);
        foreach (var seconds in new[] { 0, 1, 2, 4, 8, 16, 32, 64 })
        {
            delivery.Send(["old"], _ => Task.FromResult(false));
            await delivery.Sending;
            for (var second = 0; second < seconds; second++)
            {
                Assert.Empty(delivery.TakeFailed());
                time.Advance(TimeSpan.FromSeconds(1));
            }
            Assert.Equal(["old"], delivery.TakeFailed());
        }
    }
}
