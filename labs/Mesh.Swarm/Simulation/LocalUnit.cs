using Mesh.Swarm.Units;

namespace Mesh.Swarm.Simulation;

/// <summary>One unit as an actor runtime keeps it: made at its first call, one call at a time, and made anew after its host was killed.</summary>
internal sealed class LocalUnit<T>(string name, int number, LocalHosts? hosts, Func<IUnitStore, T> make) where T : class
{
    private readonly SemaphoreSlim _turn = new(1);
    private T? _unit;
    private int _life;

    public async Task<TReply> CallAsync<TMessage, TReply>(TMessage message, Func<T, TMessage, CancellationToken, Task<TReply>> call, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            if (hosts is null)
                return await call(_unit ??= make(new NoStore()), message, cancellationToken);
            var host = number % hosts.Count;
            if (hosts.LifeOf(host) is var life && (_unit is null || life != _life))
                (_unit, _life) = (make(hosts.StoreOf(name, host)), life);
            hosts.Add(new(Calls: 1));
            return Carried(await call(_unit, Carried(message, hosts), cancellationToken), hosts);
        }
        finally
        {
            _turn.Release();
        }
    }

    public Task TellAsync<TMessage>(TMessage message, Func<T, TMessage, CancellationToken, Task> call, CancellationToken cancellationToken) => CallAsync(
        message,
        async (unit, carried, token) =>
        {
            await call(unit, carried, token);
            return true;
        },
        cancellationToken);

    private static TValue Carried<TValue>(TValue value, LocalHosts hosts)
    {
        var bytes = SwarmJson.Write(value);
        hosts.Add(new(BytesSent: bytes.Length));
        return SwarmJson.Read<TValue>(bytes);
    }

    private sealed class NoStore : IUnitStore
    {
        public Task<byte[]?> GetAsync(string key, CancellationToken cancellationToken) => Task.FromResult<byte[]?>(null);

        public Task SaveAsync(IReadOnlyList<Change> changes, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
