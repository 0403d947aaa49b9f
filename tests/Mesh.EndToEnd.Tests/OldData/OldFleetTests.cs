using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests.OldData;

/// <summary>The PostgreSQL tables that a release's router has written with <c>Mesh__Database</c> open whole.</summary>
[Trait("Suite", "Full")]
public sealed class OldFleetTests
{
    private const string Chat = "/v1/chat/completions";

    [SkippableTheory, InlineData(39)]
    public async Task A_fleets_tables_are_there_and_the_router_goes_on(int format)
    {
        Skip.If(StoreServer.MissingFor(StoreServer.Postgres) is not null, StoreServer.MissingFor(StoreServer.Postgres));
        await using var database = await StoreServer.StartAsync(StoreServer.Postgres);
        await using var old = await OldHousehold.UnpackAsync(format, "-fleet");
        await LoadAsync(database, old.PathOf("tables.sql"));
        var home = old.Computer("home");
        home.Set($"Mesh__Database={database.ConnectionString}");
        await old.ServeAsync(home, "/proc/self/cwd/catalogue.json");
        await Eventually.AnswersAsync(
            async () => (await home.Http.GetFromJsonAsync<JsonElement>("/mesh/learning")).GetProperty("lessons").GetInt32() >= 2
                && (await AskAsync("ann", "/mesh/me")).Status == 200,
            "the ratings and the keys are read", Running.Limit);
        await old.AnswersAsReleasedAsync(home, path => !path.StartsWith("/mesh/usage?to=", StringComparison.Ordinal));
        // The release showed three of these. It had left a fourth, from before the database, in the data folder.
        Assert.Contains("""
            "key":null,"model":"sums","requests":4,"prompt_tokens":75,"completion_tokens":39
            """, await home.Http.GetStringAsync("/mesh/usage"));
        Assert.Equal((200, old["events"]), await AskAsync("ann", $"{old["background"]}?stream=true"));

        await home.AnswersAsync("sums", "^200");
        var hello = RouterClient.Chat("Hello", "sums", maxTokens: 1);
        var (status, answer) = await AskAsync("anns-phone", Chat, hello);
        Assert.True(status == 200, answer);
        Assert.Equal(429, (await AskAsync("bob", Chat, hello)).Status);
        var messages = new[]
        {
            new { role = "user", content = old["blocked_question"] },
            new { role = "assistant", content = old["blocked_answer"] },
            new { role = "user", content = "Why?" },
        };
        Assert.Matches("^400 .*quarantined_value", await home.AskAsync(Chat, new { model = "sums", messages, max_tokens = 1 }));

        // New rows are numbered after the release's.
        var id = $"{JsonElement.Parse(answer).GetProperty("id")}";
        await Eventually.HoldsAsync(async () => (await AskAsync("ann", "/mesh/requests")).Body.Contains(id));
        Assert.InRange((await AskAsync("anns-phone", "/mesh/feedback", new { completion_id = id, vote = "up" })).Status, 200, 299);
        await Eventually.HoldsAsync(async () => (await AskAsync("ann", "/mesh/feedback")).Body.Contains(id));

        // The release had no column for the completion's id, so only a migration can have filled it.
        Assert.InRange((await AskAsync("ann", "/mesh/chats/forget", new { answers = new[] { old["detached_completion"] } })).Status, 200, 299);
        Assert.Equal(404, (await AskAsync("ann", old["detached"])).Status);

        Task<(int Status, string Body)> AskAsync(string key, string path, object? body = null) =>
            OldHousehold.AskAsync(home, old[key], path, body);
    }

    private static async Task LoadAsync(StoreServer database, string dump)
    {
        var programs = Path.Combine(Directory.GetDirectories("/usr/lib/postgresql").Order(StringComparer.Ordinal).Last(), "bin");
        var address = $"postgresql://postgres@127.0.0.1:{database.Port}/postgres";
        // Its port opens before it takes queries.
        await Eventually.HoldsAsync(async () =>
        {
            using var probe = Process.Start(Path.Combine(programs, "pg_isready"), ["--quiet", "--dbname", address]);
            await probe.WaitForExitAsync();
            return probe.ExitCode == 0;
        }, "PostgreSQL takes queries");
        string[] psql = [Path.Combine(programs, "psql"), "--no-psqlrc", "--set", "ON_ERROR_STOP=1", "--file", dump, address];
        await Running.ToEndAsync(psql, Path.GetDirectoryName(dump)!);
    }
}
