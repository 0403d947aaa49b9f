using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.EndToEnd.Tests.Waiting;
using Mesh.Testing;
using Mesh.Testing.Hub;
using Mesh.Testing.Models;
using Microsoft.Data.Sqlite;

namespace Mesh.EndToEnd.Tests.LastRelease;

/// <summary>Today's <c>mesh serve</c> on what people have stored with the release of format 20.</summary>
[Trait("Suite", "Full")]
public sealed class StoredDataOfFormat20 : IDisposable
{
    private const string Responses = "/v1/responses", Chat = "/v1/chat/completions";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [SkippableFact]
    public async Task A_response_with_an_image_a_rating_and_records_open_only_for_the_key_that_made_them()
    {
        await using var desk = await UpgradedComputer.CreateAsync();
        var (home, keys) = (desk.Home, Path.Combine(_folder.Path, "keys"));
        var catalogue = WriteCatalogue(new { name = "eyes", path = TodayModels.Path("qwen35"), projector = TodayModels.Projector("qwen35") });
        await AddKeyAsync();
        await desk.ServeAsync(catalogue, $"--Mesh:ApiKeysFile={keys}");
        var url = JsonSerializer.SerializeToElement(NoiseImage.Part(16 * 32, 16 * 32, 1)).GetProperty("image_url").GetProperty("url").GetString();
        var input = new[] { new { role = "user", content = new[] { new { type = "input_image", image_url = url } } } };
        var first = await desk.PostAsync(Responses, new { input, max_output_tokens = 16 });
        var id = first.GetProperty("id").GetString()!;
        await desk.PostAsync("/mesh/feedback", new { completion_id = id, vote = "up" });
        await Eventually.HoldsAsync(async () => (await home.AskAsync("/mesh/requests")).Contains(id), "the request is recorded");
        var holds = await desk.RememberAsync($"{Responses}/{id}", $"{Responses}/{id}/input_items", "/mesh/feedback", "/mesh/requests");
        await desk.UpgradeAsync();

        await desk.ServeAsync(catalogue, $"--Mesh:ApiKeysFile={keys}");
        await holds();
        var next = await desk.PostAsync(Responses, new { input, previous_response_id = id, max_output_tokens = 16 });
        Assert.InRange(TokensOf(next), 2 * 16 * 16, int.MaxValue);
        Assert.Matches($"{id}.*{next.GetProperty("id")}", ReadImageIndex(home.Data));

        await home.RunAsync("api-keys", "revoke", "ann", "--file", keys);
        await AddKeyAsync();
        await home.ListsAsync("^200");
        Assert.StartsWith("404", await home.AskAsync($"{Responses}/{id}"));
        Assert.DoesNotContain(id, await home.Http.GetStringAsync("/mesh/feedback") + await home.Http.GetStringAsync("/mesh/requests"));

        async Task AddKeyAsync() => home.Http.DefaultRequestHeaders.Authorization =
            new("Bearer", Regex.Match(await home.RunAsync("api-keys", "add", "ann", "--file", keys), @"sk-mesh-\w+").Value);

        static int TokensOf(JsonElement response) => response.GetProperty("usage").GetProperty("input_tokens").GetInt32();
    }

    [SkippableFact]
    public async Task The_note_of_a_pull_a_sign_in_and_a_phones_key_are_used()
    {
        const string Pulled = "hf:ada/sums-GGUF";
        await using var desk = await UpgradedComputer.CreateAsync();
        await using var hub = await StandInHub.StartAsync();
        var home = desk.Home;
        hub.Add("ada/sums-GGUF", "sums-Q8_0.gguf", await File.ReadAllBytesAsync(JoinedProcess.Model));
        home.Set($"HF_HOME={_folder.Path}", $"HF_ENDPOINT={hub.Url}");
        string[] serve = [Running.Model, "--host", "127.0.0.2"];
        var phone = await (await desk.ServeAsync(serve)).SaysAsync(@"#key=(\S+)");
        await home.RunAsync("pull", Pulled);
        // From here on, only the note says that the bare name does not mean the usual quantization.
        hub.Add("ada/sums-GGUF", "sums-Q4_K_M.gguf", await File.ReadAllBytesAsync(Running.Model));
        await home.RunAsync("models", "pull", $"{Pulled}:Q4_K_M");
        var link = Regex.Match(await home.RunAsync("open", "--print"), @"#\w+=(\S+)").Groups[1].Value;
        home.Http.DefaultRequestHeaders.Add("Origin", home.Http.BaseAddress!.GetLeftPart(UriPartial.Authority));
        var session = (await desk.PostAsync("/mesh/owner/session", new { link })).EnumerateObject().Single().Value.GetString();
        await desk.UpgradeAsync();

        var asked = hub.Requests.Count;
        Assert.NotEqual(phone, await (await desk.ServeAsync(serve)).SaysAsync(@"#key=(\S+)"));
        await home.AnswersAsync(Pulled, "^200");
        Assert.Contains("= 42", await home.ChatAsync(Pulled));
        Assert.Equal(asked, hub.Requests.Count);
        home.Http.DefaultRequestHeaders.Add("x-api-key", phone);
        Assert.Matches("^200 .*\"name\":\"phone\",\"role\":\"user\"", await home.AskAsync("/mesh/me"));
        home.Http.DefaultRequestHeaders.Remove("x-api-key");
        Assert.StartsWith("403", await home.AskAsync("/mesh/owner/keys"));
        home.Http.DefaultRequestHeaders.Add("x-mesh-owner", session);
        Assert.Matches("^200 .*\"phone\"", await home.AskAsync("/mesh/owner/keys"));
    }

    [SkippableFact]
    public async Task A_saved_conversation_without_an_owner_is_deleted_and_read_again()
    {
        await using var desk = await UpgradedComputer.CreateAsync();
        var catalogue = WriteCatalogue(new { name = "chat", path = PlantedMesh.Smol });
        var request = RouterClient.Chat(PlantedMesh.Text(1, 400), "chat", maxTokens: 1);
        await desk.ServeAsync(catalogue);
        await desk.PostAsync(Chat, request);
        await desk.UpgradeAsync();
        var files = Directory.GetFiles(Path.Combine(desk.Home.Data, "anchors"), "*.block");
        Assert.NotEmpty(files);

        await desk.ServeAsync(catalogue);
        await Eventually.HoldsAsync(() => !files.Any(File.Exists), "the old files are deleted");
        Assert.Equal(0, await CachedAsync());
        Assert.InRange(await CachedAsync(), 400, int.MaxValue);

        async Task<int> CachedAsync() =>
            (await desk.PostAsync(Chat, request)).GetProperty("usage").GetProperty("prompt_tokens_details").GetProperty("cached_tokens").GetInt32();
    }

    [SkippableFact]
    public async Task A_running_trial_is_measured()
    {
        await using var desk = await UpgradedComputer.CreateAsync();
        var (home, catalogue) = (desk.Home, WriteCatalogue(new { name = "chat", path = PlantedMesh.Smol, keep_alive = 0 }));
        await desk.ServeAsync(catalogue);
        await Eventually.HoldsAsync(
            async () => (await home.AskAsync("/selfprompt/status")).Contains("\"mesh\":\"running\""), "the agent runs", Running.Limit);
        for (var i = 0; i < 8; i++)
            await AskAsync();
        var said = await home.RunAsync("selfprompt", "run");
        var proposal = Regex.Match(said, "mesh show ([0-9a-f]+)").Groups[1].Value;
        Assert.True(proposal.Length > 0, said);
        await home.RunAsync("approve", proposal, "--yes");
        await home.RunAsync("show", proposal, "--wait");
        await desk.UpgradeAsync();

        await desk.ServeAsync(catalogue);
        var report = "";
        // Other work on this computer can hide the gain, so either verdict will do.
        await Eventually.HoldsAsync(async () =>
        {
            await AskAsync();
            return (report = await home.AskAsync("/selfprompt/report")).Contains("later requests saved");
        }, "the trial is measured", Running.Limit, () => report);
        Assert.Contains(proposal, report);
        await home.RunAsync("ledger", "verify");

        Task AskAsync() => desk.PostAsync(Chat, RouterClient.Chat("Hello", "chat", maxTokens: 1));
    }

    /// <summary>No route shows it, and only hundreds of megabytes of images would make it evict one.</summary>
    private static string? ReadImageIndex(string data)
    {
        var file = Path.Combine(data, "dapr", "state.db");
        using var database = new SqliteConnection($"Data Source={file};Mode=ReadOnly;Pooling=false");
        database.Open();
        using var query = new SqliteCommand("SELECT CAST(value AS TEXT) FROM state WHERE key LIKE '%response-images'", database);
        return query.ExecuteScalar() as string;
    }

    private string WriteCatalogue(object expert) => _folder.Write("catalogue.json", JsonSerializer.Serialize(new { experts = new[] { expert } }));
}
