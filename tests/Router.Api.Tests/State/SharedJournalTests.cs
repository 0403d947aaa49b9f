using Mesh.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.State;

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedJournalTests(PostgresServer server)
{
    private static readonly JournalTopic Many = new("many", 3000), Few = new("few", 10);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    [SkippableFact]
    public async Task A_follower_gets_the_kept_entries_in_their_order_also_after_a_restore()
    {
        var database = await server.CreateAsync();
        using var shared = database.Connect();
        using var writer = new JournalWriter(shared, TimeProvider.System, NullLogger<JournalWriter>.Instance);
        using var journal = new SharedJournal(shared, writer, TimeProvider.System, NullLogger<SharedJournal>.Instance);
        List<string> many = [], few = [];
        journal.Follow<string>(Many, many.Add);
        journal.Follow<string>(Few, few.Add);
        journal.Add(Few, "kept", isUrgent: true);
        journal.Add(Few, new { Of = "a newer release" }, isUrgent: false);
        for (var i = 0; i < 4000; i++)
            journal.Add(Many, $"{i}", isUrgent: false);
        await writer.StartAsync(default);
        Assert.True(await writer.RunRoundAsync(Limit, default));
        await journal.StartAsync(default);
        Assert.True(await journal.RunRoundAsync(Limit, default));
        Assert.Equal(["kept"], few);
        Assert.InRange(many.Count, 3000, 3256);
        Assert.Equal(Enumerable.Range(4000 - many.Count, many.Count).Select(i => $"{i}"), many);

        await database.ValueAsync("TRUNCATE router_journal RESTART IDENTITY");
        journal.Add(Few, "anew", isUrgent: true);
        Assert.True(await writer.RunRoundAsync(Limit, default) && await journal.RunRoundAsync(Limit, default));
        Assert.Equal(["kept", "anew"], few);
    }

    [SkippableFact]
    public async Task A_full_buffer_keeps_room_for_urgent_entries()
    {
        var database = await server.CreateAsync();
        using var shared = database.Connect();
        using var writer = new JournalWriter(shared, TimeProvider.System, NullLogger<JournalWriter>.Instance);
        for (var i = 0; i < JournalWriter.MaxUnwritten; i++)
            writer.Add(new("all", int.MaxValue), "1", isUrgent: false);
        writer.Add(Few, "1", isUrgent: true);
        await writer.StartAsync(default);
        Assert.True(await writer.RunRoundAsync(Limit, default));
        Assert.Equal(JournalWriter.MaxUnwritten / 2 + 1, await database.CountAsync("router_journal"));
    }
}
