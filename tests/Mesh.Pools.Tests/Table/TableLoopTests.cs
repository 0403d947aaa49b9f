using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;

namespace Mesh.Pools.Tests.Table;

/// <summary>Requests beside the table's loop, on real threads.</summary>
public sealed class TableLoopTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly ExpertId A = ExpertId.Parse("a"), B = ExpertId.Parse("b");

    private readonly ToyMesh _mesh = new(("{{ messages[0].content }}", ["a", "b"]));

    public Task InitializeAsync() => Task.Run(_mesh.ApplyAsync);

    public Task DisposeAsync() => _mesh.StopAsync();

    [Fact]
    public async Task The_accounts_decide_during_a_turn_and_only_the_loop_writes_that_into_a_row()
    {
        var (inTurn, goOn) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        _mesh.Hosts.OnLookup = () => inTurn.TrySetResult() | goOn.Task.Wait(2 * Limit);
        _mesh.Residency.Unload([A]);
        await inTurn.Task.WaitAsync(Limit);
        await Task.Run(() => _mesh.Residency.Unload([B])).WaitAsync(Limit);
        var settled = _mesh.Table.Settled;
        goOn.SetResult();
        await settled.WaitAsync(Limit);
        Assert.NotEqual(WantedState.Loaded, _mesh.Row("b").Wanted);
    }

    [Fact]
    public Task No_decision_is_lost_while_many_requests_load_and_unload() => Task.WhenAll(Enumerable.Range(0, 4).Select(n => Task.Run(async () =>
    {
        var expert = n % 2 == 0 ? A : B;
        for (var request = 0; request < 20; request++)
        {
            using var hold = _mesh.Residency.Hold([expert], 0, keepAlive: TimeSpan.Zero);
            await hold.WaitAsync().WaitAsync(Limit);
            await _mesh.Table.Settled;
            Assert.Equal(WantedState.Loaded, _mesh.Row(expert.Value).Wanted);
            await _mesh.UntilAsync(() => _mesh.Row(expert.Value).State == ReplicaState.Ready).WaitAsync(Limit);
        }
    })));
}
