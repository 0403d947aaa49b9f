using Mesh.Contracts.Requests;
using Mesh.Features.Requests.Storage;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Requests;

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedRequestsTests(PostgresServer server) : RequestLogContract, IAsyncLifetime
{
    private TestDatabase _database = null!;
    private SharedDatabase? _shared;
    private SharedRequests? _store;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await (_store?.StopAsync(default) ?? Task.CompletedTask);
        _shared?.Dispose();
    }

    [SkippableFact]
    public async Task A_routers_file_is_moved_once_even_if_the_router_died_before_deleting_it()
    {
        using (var file = new RequestFile(Folder, Time, NullLogger<RequestFile>.Instance))
            for (var i = 0; i < 3; i++)
                file.Add(new("ann", new($"old-{i}", Time.GetUtcNow(), "mesh")));
        var path = Path.Combine(Folder, "requests.db");
        var bytes = await File.ReadAllBytesAsync(path);
        await RestartAsync();
        await AddAsync(1);
        Assert.False(File.Exists(path));

        await File.WriteAllBytesAsync(path, bytes);
        await RestartAsync();
        Assert.Equal([(1, "old-0"), (2, "old-1"), (3, "old-2"), (4, "id")], (await AllAsync()).Select(record => (record.Number, record.Id)));
        Assert.Equal(4, Assert.Single(await DaysAsync()).Requests);
        Assert.False(File.Exists(path));
    }

    [SkippableFact]
    public async Task Routers_that_write_at_once_give_each_number_once()
    {
        await RestartAsync();
        using var other = await StartAsync();
        for (var i = 0; i < 300; i++)
            (i % 2 == 0 ? other : _store!).Add(new("ann", new($"{i}", Time.GetUtcNow(), "mesh")));
        await other.UseAsync(_ => 0, default);
        Assert.Equal(Enumerable.Range(1, 300), (await AllAsync()).Select(record => (int)record.Number));
        Assert.Equal(300, Assert.Single(await DaysAsync()).Requests);
    }

    [SkippableFact]
    public async Task While_the_database_is_down_records_wait_within_a_bound_and_a_stop_writes_them()
    {
        await RestartAsync();
        await AllAsync();
        await _database.CloseAsync();
        Log.Add(new("ann", new("first", Time.GetUtcNow(), "mesh")));
        await Eventually.HoldsAsync(() => _store!.IsFailing);
        var reading = AllAsync();
        await Eventually.HoldsAsync(() =>
        {
            Time.Advance(TimeSpan.FromSeconds(1));
            return reading.IsCompleted;
        });
        Assert.Equal("records_unavailable", (await Assert.ThrowsAsync<ApiException>(() => reading)).Code);

        for (var i = 0; i < IRequestStore.MaxWaiting + 50; i++)
            Log.Add(new("ann", new("id", Time.GetUtcNow(), "mesh")));
        await _database.OpenAsync();
        await RestartAsync();
        Assert.InRange((await AllAsync()).Count, IRequestStore.MaxWaiting, IRequestStore.MaxWaiting + 51);
    }

    private protected override async Task RestartAsync()
    {
        await (_store?.StopAsync(default) ?? Task.CompletedTask);
        _shared ??= (_database = await server.CreateAsync()).Connect();
        Log = new(_store = await StartAsync());
    }

    private async Task<SharedRequests> StartAsync()
    {
        var store = new SharedRequests(_shared!, Data.Path, Time, NullLogger<SharedRequests>.Instance);
        await store.StartAsync(default);
        return store;
    }
}
