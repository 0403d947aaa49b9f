using Mesh.Accounts.Usage;
using Mesh.Accounts.Usage.Storage;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Usage;

public abstract class UsageStoreContract(PostgresServer? server) : DatabaseTest(server)
{
    private static readonly DateTimeOffset Now = new(2030, 1, 10, 12, 0, 0, TimeSpan.Zero);
    private static readonly UsageFilter All = new(DateOnly.MinValue, DateOnly.MaxValue);
    private static readonly int Today = UsageTable.DayOf(Now);

    [SkippableFact]
    public Task Batches_add_up_and_one_that_is_sent_again_counts_once() => UseAsync(table =>
    {
        foreach (var (router, number) in new[] { ("one", 1), ("one", 1), ("two", 1), ("one", 2) })
            table.Exchange(router, Batch(number, Today, Today - 1), [], Now);
        Assert.Equal(3 * 30, table.ReadStandings("one", Now)["ann:1"].Spent);
        Assert.Equal([(3, 30, 60), (3, 30, 60)], table.Read(All).Select(row => (row.Requests, row.PromptTokens, row.CompletionTokens)));
        Assert.Single(table.Read(new(DateOnly.FromDayNumber(Today), DateOnly.MaxValue, "ann:1", "ann", "it's")));
        Assert.Empty(table.Read(All with { User = "ann:2" }));
    });

    [SkippableFact]
    public Task A_router_gets_half_of_what_is_free_until_its_reservation_expires() => UseAsync(table =>
    {
        Assert.Equal(new Standing(30, 0, 170, 400), table.Exchange("one", Batch(1, Today), [new("ann:1", 1000, 170, 0, true)], Now)["ann:1"]);
        Assert.Equal(new Standing(30, 570, 0, 200), table.Exchange("two", null, [new("ann:1", 1000, 0, 0, true)], Now)["ann:1"]);
        Assert.Equal(new Standing(30), table.ReadStandings("two", Now + UsageTable.ReservationLifetime)["ann:1"]);
    });

    [SkippableFact]
    public Task Old_days_are_deleted_but_never_today() => UseAsync(table =>
    {
        table.Exchange("one", Batch(1, Today, Today - 1, Today - 2, Today - UsageTable.MaxDays), [], Now);
        foreach (var (maxRows, left) in new[] { (9, 3), (2, 2), (0, 1) })
        {
            table.Trim(Now, maxRows);
            Assert.Equal(left, table.Read(All).Count);
        }
    });

    [SkippableFact]
    public Task Routers_that_exchange_at_any_moment_overshoot_by_one_answer_each_and_begin_anew_at_midnight() => UseAsync(table =>
    {
        const int Limit = 2000, Answer = 50;
        var (time, random) = (new FakeTimeProvider(Now), new Random(1));
        UsageTracker[] books = [new(time), new(time), new(time)];
        for (var step = 0; step < 60; step++)
        {
            var at = step < books.Length ? step : random.Next(books.Length);
            var (batch, _, claims) = books[at].BeginExchange(reserves: true);
            var standings = table.Exchange($"{at}", batch, claims, Now);
            if (step >= books.Length)
                Array.ForEach(books, Flood);
            books[at].EndExchange(standings, Today);
        }
        foreach (var (at, book) in books.Index().Concat(books.Index()))
            book.EndExchange(table.Exchange($"{at}", book.BeginExchange(reserves: false).Batch, [], Now), Today);
        Assert.InRange(books[0].SpentBy("ann:1"), Limit, Limit + books.Length * Answer);
        time.Advance(TimeSpan.FromHours(12));
        Assert.Equal(0, books[0].SpentBy("ann:1"));

        static void Flood(UsageTracker book)
        {
            while (new Charge("ann:1", "ann", Limit, () => ("mesh", new(1, 0, Answer))) is var charge && book.TryAdmit(charge, Answer, Admission.Any, needsGrant: true))
                book.End(charge);
        }
    });

    private static UsageBatch Batch(long number, params int[] days) =>
        new(number, days.ToDictionary(day => new Counter(day, "ann:1", "ann", "it's"), _ => new Counts(1, 10, 20)));

    private async Task UseAsync(Action<UsageTable> test) => await (await OpenAsync()).WriteAsync(sql => test(new(sql)), default);
}

public sealed class UsageFileTests() : UsageStoreContract(null);

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedUsageTests(PostgresServer server) : UsageStoreContract(server);
