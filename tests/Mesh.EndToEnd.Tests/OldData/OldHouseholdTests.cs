using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.EndToEnd.Tests.Household;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.EndToEnd.Tests.Waiting;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.EndToEnd.Tests.OldData;

/// <summary>What <c>mesh serve</c> and <c>mesh join</c> of the releases have stored opens whole.</summary>
[Trait("Suite", "Full")]
public sealed class OldHouseholdTests
{
    private const string Catalogue = "/proc/self/cwd/catalogue.json", Chat = "/v1/chat/completions", Responses = "/v1/responses";
    private const string Right = "^200 mesh .*= 42", Wrong = "^200 mesh (?!.*= 42)";

    [SkippableTheory, InlineData(10), InlineData(20), InlineData(39)]
    public async Task The_ledger_models_memories_and_a_paired_machine_are_there_and_the_mesh_goes_on(int format)
    {
        await using var old = await OldHousehold.UnpackAsync(format);
        var home = old.Computer("home");
        await old.ServeAsync(home, Catalogue);
        await Eventually.AnswersAsync(async () => await LessonsAsync(home) >= 2, "the ratings are read", Running.Limit);
        await old.AnswersAsReleasedAsync(home, _ => true);
        Assert.Contains("It is in the ledger", await home.RunAsync("verify", "receipt.json"));

        await home.AnswersAsync(old["pulled"], "^200");
        Assert.Matches(Right, await home.ChatAsync(old["pulled"]));
        Assert.Empty(old.Hub.Requests);
        Assert.Equal(old["shared_memory"], await MemoryForAsync(home, "Which port does billing use?"));
        Assert.Equal(old["private_memory"], await MemoryForAsync(home, "Who has the cellar key?"));

        await old.Computer("laptop").Start("join").SaysAsync("Connected to");
        await home.AnswersAsync("halves", "^200");
        Assert.Contains("\"host\":\"sam\"", await home.AskAsync("/mesh/experts?only=halves"));

        await home.RunAsync("remember", "delete", old["private_memory"]);
        Assert.Null(await MemoryForAsync(home, "Who has the cellar key?"));
        await home.RunAsync("rm", old["pulled"]);
        Assert.DoesNotContain(old["pulled"], await home.RunAsync("list"));
        await home.DecideAsync("rate-limit", "3000");
        Assert.Contains("It is in the ledger", await home.RunAsync("verify", await Receipts.RecordedAsync(home.Http, home.Data, "sums")));
        Assert.DoesNotContain("lost", await home.RunAsync("ledger", "verify"));
    }

    [SkippableFact]
    public async Task Starts_that_are_killed_while_they_move_the_files_lose_nothing()
    {
        await using var old = await OldHousehold.UnpackAsync(39);
        var home = old.Computer("home");
        foreach (var (name, exists) in new[] { ("nodes/mesh.db", true), ("nodes/users.db", false), ("nodes/chats.db", false), ("feedback.jsonl", false) })
        {
            await using var mesh = old.Serve(home, Catalogue);
            // A poll would be slower than the whole move.
            Assert.True(SpinWait.SpinUntil(() => File.Exists(Path.Combine(home.Data, name)) == exists, Running.Limit), mesh.Said);
        }
        await old.ServeAsync(home, Catalogue);
        await Eventually.AnswersAsync(async () => await LessonsAsync(home) >= 2, "the ratings are read", Running.Limit);
        await old.AnswersAsReleasedAsync(home, _ => true);
    }

    [SkippableTheory, InlineData(20), InlineData(39)]
    public async Task Voters_a_tuned_model_a_sign_in_and_a_phones_key_are_used(int format)
    {
        await using var old = await OldHousehold.UnpackAsync(format);
        var home = old.Computer("home");
        var mesh = await old.ServeAsync(home, Catalogue);
        await home.AnswersAsync("adder", "^200");
        Assert.Matches(Right, await home.ChatAsync("adder"));
        Assert.Matches(Wrong, await home.ChatAsync("mesh"));
        Assert.Matches(Wrong, await home.ChatAsync("both"));
        Assert.Contains("\"context_length\":128", await home.AskAsync("/mesh/experts?only=sums"));
        Assert.Contains("keep-alive 30m, context 128", await home.RunAsync("list"));

        Assert.NotEqual(old["phone"], await mesh.SaysAsync(@"#key=(\S+)"));
        Assert.Contains("\"name\":\"phone\",\"role\":\"user\"", (await OldHousehold.AskAsync(home, old["phone"], "/mesh/me")).Body);
        home.Http.DefaultRequestHeaders.Add("Origin", home.Http.BaseAddress!.GetLeftPart(UriPartial.Authority));
        Assert.StartsWith("403", await home.AskAsync("/mesh/owner/keys"));
        home.Http.DefaultRequestHeaders.Add("x-mesh-owner", old["owner"]);
        Assert.Matches("^200 .*\"phone\"", await home.AskAsync("/mesh/owner/keys"));
    }

    [SkippableTheory, InlineData(20), InlineData(39)]
    public async Task A_response_with_an_image_goes_on_and_opens_only_for_the_key_that_made_it(int format)
    {
        await using var old = await OldHousehold.UnpackAsync(format);
        var (home, id) = (old.Computer("home"), old["response"]);
        await old.ServeAsync(home, Catalogue);
        await home.AnswersAsync("eyes", "^200");
        var url = $"data:image/bmp;base64,{Convert.ToBase64String(NoiseImage.Bmp(64, 64, 1))}";
        var input = new[] { new { role = "user", content = new[] { new { type = "input_image", image_url = url } } } };
        var first = await AskAsync($"{Responses}/{id}");
        var next = await AskAsync(Responses, new { model = "eyes", input, previous_response_id = id, max_output_tokens = 16 });
        Assert.InRange(TokensOf(next), TokensOf(first) + 1, int.MaxValue);

        await home.RunAsync("api-keys", "revoke", "ann");
        var later = Regex.Match(await home.RunAsync("api-keys", "add", "ann"), @"sk-mesh-\w+").Value;
        await Eventually.HoldsAsync(async () => (await OldHousehold.AskAsync(home, later, "/v1/models")).Status == 200);
        Assert.Equal(404, (await OldHousehold.AskAsync(home, later, $"{Responses}/{id}")).Status);
        foreach (var path in (string[])["/mesh/feedback", "/mesh/requests"])
            Assert.DoesNotContain(id, (await OldHousehold.AskAsync(home, later, path)).Body);

        async Task<JsonElement> AskAsync(string path, object? request = null)
        {
            var (status, body) = await OldHousehold.AskAsync(home, old["ann"], path, request);
            Assert.True(status == 200, body);
            return JsonElement.Parse(body);
        }

        static int TokensOf(JsonElement response) => response.GetProperty("usage").GetProperty("input_tokens").GetInt32();
    }

    [SkippableTheory, InlineData(39)]
    public async Task Budgets_grants_a_fleet_and_the_events_of_a_background_response_hold(int format)
    {
        await using var old = await OldHousehold.UnpackAsync(format);
        var home = old.Computer("home");
        await old.ServeAsync(home, Catalogue);
        await home.AnswersAsync("sums", "^200");
        Assert.Equal(200, (await OldHousehold.AskAsync(home, old["anns-phone"], Chat, RouterClient.Chat("Hello", "sums", 1))).Status);
        Assert.Equal(429, (await OldHousehold.AskAsync(home, old["bob"], Chat, RouterClient.Chat("Hello", "sums", 1))).Status);

        Assert.Matches("files .*ann", await home.RunAsync("mcp", "grants"));
        Assert.Matches("files .*private", await home.RunAsync("mcp", "list"));
        Assert.Matches(@"gpu\W+worker", await home.RunAsync("fleet", "list"));
        Assert.Contains("\"42\"", await home.RunAsync("checks", "list", "questions.csv"));
        Assert.Equal((200, old["events"]), await OldHousehold.AskAsync(home, old["ann"], $"{old["background"]}?stream=true"));
    }

    [SkippableTheory, InlineData(20), InlineData(39)]
    public async Task A_laptop_answers_alone_only_if_it_may_and_refuses_the_home_that_was_replaced(int format)
    {
        await using var old = await OldHousehold.UnpackAsync(format);
        var (allowed, laptop, replaced) = (old.Computer("laptop-that-may-answer-alone"), old.Computer("laptop"), old.Computer("replaced-home"));

        // No home runs, so the laptop has these names only from its own list.
        await allowed.Start("join").SaysAsync("Chat at");
        await allowed.AnswersAsync("adder", "^200 alone .*= 42");
        await allowed.RunAsync("down");

        var machine = laptop.Start("join");
        await laptop.AnswersAsync("adder", @"^\d{3} ");
        Assert.Matches("^503 .*alone", await laptop.ChatAsync("adder"));

        // It opens to machines without --lan.
        await old.Serve(replaced, Catalogue).SaysAsync("This home was replaced");
        await machine.SaysAsync("[Aa]n old home");
    }

    [SkippableTheory, InlineData(20, true), InlineData(20, false), InlineData(39, true), InlineData(39, false)]
    public async Task A_backup_is_restored_with_its_models_and_its_machine(int format, bool isOfTheRelease)
    {
        await using var old = await OldHousehold.UnpackAsync(format);
        var (next, backup) = (old.Computer(null), isOfTheRelease ? "home.backup" : "todays.backup");
        // Today's backup has its models from the release's last start.
        if (!isOfTheRelease)
            await old.Computer("home").RunAsync("backup", backup);
        await next.RunAsync("restore", backup);

        await old.ServeAsync(next);
        await next.AnswersAsync("adder", Right);
        await old.AnswersAsReleasedAsync(next, path => Regex.IsMatch(path, "^/(ledger|mesh/(memories|chats|tools))"));
        await old.Computer("laptop").Start("join").SaysAsync("answers in the mesh");
        await next.RunAsync("ledger", "verify");
    }

    [SkippableFact]
    public async Task A_trial_that_the_release_of_format_20_began_is_measured()
    {
        await using var old = await OldHousehold.UnpackAsync(20, "-trial");
        File.Copy(PlantedMesh.Smol, old.PathOf("models/smol.gguf"));
        var (home, report) = (old.Computer("home"), "");
        await old.ServeAsync(home, Catalogue);
        // Other work on this computer can hide the gain, so either verdict will do.
        await Eventually.HoldsAsync(async () =>
        {
            Assert.StartsWith("200", await home.AskAsync(Chat, RouterClient.Chat("Hello", "chat", maxTokens: 1)));
            return (report = await home.AskAsync("/selfprompt/report")).Contains("later requests saved");
        }, "the trial is measured", Running.Limit, () => report);
        Assert.Contains(old["proposal"], report);
        await home.RunAsync("ledger", "verify");
    }

    private static async Task<int> LessonsAsync(HomeComputer home) =>
        (await home.Http.GetFromJsonAsync<JsonElement>("/mesh/learning")).GetProperty("lessons").GetInt32();

    /// <returns>The id of the memory that the answer used; null if none.</returns>
    private static async Task<string?> MemoryForAsync(HomeComputer home, string question)
    {
        using var response = await home.Http.PostAsJsonAsync(Chat, RouterClient.Chat(question, "code", maxTokens: 1));
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return response.Headers.TryGetValues("x-mesh-memories", out var ids) ? ids.Single() : null;
    }
}
