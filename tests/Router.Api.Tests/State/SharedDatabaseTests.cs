using Mesh.Contracts.Settings;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;

namespace Router.Api.Tests.State;

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedDatabaseTests(PostgresServer server)
{
    private static readonly TimeSpan Long = TimeSpan.FromHours(1);

    [SkippableFact]
    public async Task Routers_that_start_together_migrate_once_and_see_each_others_live_notes()
    {
        var database = await server.CreateAsync();
        using SharedDatabase one = database.Connect(), two = database.Connect(), gone = database.Connect();
        await Task.WhenAll(
            one.ExchangeAsync("a", "1", Long, default), two.ExchangeAsync("a", "2", Long, default), gone.ExchangeAsync("b", "3", Long, default));
        Assert.Equal(["2"], await one.ExchangeAsync("a", "4", Long, default));
        Assert.Equal(["4"], await two.ExchangeAsync("a", "2", Long, default));

        await database.ValueAsync("UPDATE router_notes SET expires = now() WHERE topic = 'b'");
        await one.PublishAsync("a", "5", Long, default);
        Assert.Equal(2, await database.CountAsync("router_notes"));
    }

    [SkippableFact]
    public async Task A_newer_schema_is_used_as_it_is()
    {
        var database = await server.CreateAsync();
        using SharedDatabase newer = database.Connect(), older = database.Connect();
        await newer.PublishAsync("a", "1", Long, default);
        await database.ValueAsync("INSERT INTO mesh_migrations VALUES (99); ALTER TABLE router_notes ADD COLUMN more TEXT");
        Assert.Equal(["1"], await older.ExchangeAsync("a", "2", Long, default));
    }

    [SkippableFact]
    public async Task A_database_that_is_down_at_the_start_is_migrated_when_it_comes()
    {
        var (database, log) = (await server.CreateAsync(), new FakeLogger<SharedDatabase>());
        await database.CloseAsync();
        using var shared = database.Connect(log);
        await Assert.ThrowsAsync<StateStoreException>(shared.OpenAsync);
        Assert.Contains(shared.Fault!, log.LatestRecord.Message);
        await database.OpenAsync();
        Assert.Equal((0, null), (await shared.CountAsync("requests"), shared.Fault));
    }

    [SkippableFact]
    public async Task Neither_an_error_nor_the_log_quotes_the_connection_string()
    {
        var (database, log) = (await server.CreateAsync(), new FakeLogger<SharedDatabase>());
        using var shared = new SharedDatabase($"{database.ConnectionString};Username=me Password=hunter2", TimeProvider.System, log);
        var fault = await Assert.ThrowsAsync<StateStoreException>(() => shared.PublishAsync("a", "1", Long, default));
        Assert.Contains("refuses the user", fault.Message);
        Assert.DoesNotContain("hunter2", $"{fault} {log.LatestRecord.Message} {log.LatestRecord.Exception}");
    }

    [Theory, InlineData("host=db user=me password=hunter2"), InlineData("postgres://me:hunter2@db/mesh"), InlineData("Host=db;hunter2=1")]
    [InlineData("Host=db;Port=hunter2"), InlineData("Password=hunter2")]
    public void A_malformed_setting_ends_the_start_without_being_quoted(string setting) => Assert.DoesNotContain("hunter2",
        $"{Assert.Throws<SettingException>(() => new SharedDatabase(setting, TimeProvider.System, NullLogger<SharedDatabase>.Instance))}");
}
