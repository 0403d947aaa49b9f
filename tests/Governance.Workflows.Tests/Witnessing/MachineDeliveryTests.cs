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
            told.Enqueue(machine);
            await slow.Task;
            return machine != "m7";
        });
        await Eventually.HoldsAsync(() => told.Count >= MachineDelivery.MostAtOnce);
        Assert.Equal(MachineDelivery.MostAtOnce, told.Count);

        slow.SetResult();
        await Eventually.HoldsAsync(() => told.Count == 100);
        await Eventually.HoldsAsync(() => delivery.TakeFailed() is ["m7"]);
    }

    [Fact]
    public async Task A_machine_that_keeps_refusing_is_retried_after_pauses_that_double()
    {
        var time = new FakeTimeProvider();
        var (delivery, start) = (new MachineDelivery(time), time.GetTimestamp());
        for (var tries = 0; tries < 8; tries++)
        {
            delivery.Send(["old"], _ => Task.FromResult(false));
            await Eventually.HoldsAsync(() =>
            {
                time.Advance(TimeSpan.FromSeconds(4));
                return delivery.TakeFailed() is ["old"];
            });
        }
        Assert.True(time.GetElapsedTime(start) >= TimeSpan.FromSeconds(127));
    }
}
