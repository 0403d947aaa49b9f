using Mesh.Features.Memory.Storage;
using Mesh.Store;
using Mesh.Testing.Sidecars;
using Router.Api.Tests.Workers.Sidecars;
using static Router.Api.Tests.Features.Memory.MemoryCalls;

namespace Router.Api.Tests.Features.Memory;

public abstract class MemoryStoreContract : StateStoreTest
{
    private protected MemoryStoreContract(SidecarProcesses? sidecar, string? missing) : base(sidecar, missing) { }

    [SkippableFact]
    public async Task Routers_that_write_at_once_lose_nothing_and_the_largest_list_fits()
    {
        Skip.If(Missing is not null, Missing);
        var store = new DaprState(Client, "statestore", TimeSpan.FromMinutes(1), TimeProvider.System, isPrivate: true);
        await using RouterHost first = await StartAsync(store), second = await StartAsync(store);
        var ids = await Task.WhenAll(Enumerable.Range(100, 24).Select(i => (i % 2 == 0 ? first : second).Client.RememberAsync($"Guest {i + 500}.", $"Who is in room {i}?")));
        Assert.Equal(ids.Order(), (await first.Client.ListAsync()).Order());

        // JSON writes this character as six bytes.
        var memories = Enumerable.Range(200, 160).Select(i => new { question = $"Who is in room {i}?", correction = new string('<', MemoryLimits.MaxCorrection) });
        await first.Client.CallAsync(Memories, new { memories });
        Assert.Equal(184, (await second.Client.ListAsync("?limit=1000")).Length);
        await second.Client.ForgetAsync("?all=true");
        Assert.Empty(await first.Client.ListAsync());
    }
}

[Trait("Suite", "Full")]
public sealed class MemoryStoreOnTheEmbeddedSidecarTests() : MemoryStoreContract(new EmbeddedProcesses { ApiToken = "token" }, null);

[Trait("Suite", "Full")]
public sealed class MemoryStoreOnDaprdTests() : MemoryStoreContract(DaprPrograms.Missing is null ? new DaprdProcesses { ApiToken = "token" } : null, DaprPrograms.Missing);

[Trait("Suite", "Full")]
public sealed class MemoryStoreOnRedisTests() : MemoryStoreContract(null, DaprPrograms.Missing ?? StoreServer.MissingFor(StoreServer.Redis))
{
    protected override string Server => StoreServer.Redis;
}

[Trait("Suite", "Full")]
public sealed class MemoryStoreOnPostgresTests() : MemoryStoreContract(null, DaprPrograms.Missing ?? StoreServer.MissingFor(StoreServer.Postgres))
{
    protected override string Server => StoreServer.Postgres;
}
