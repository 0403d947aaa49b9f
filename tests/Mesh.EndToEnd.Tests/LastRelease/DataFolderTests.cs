using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.LastRelease;

/// <summary>Today's mesh on a whole data folder that the AppHost of a release has just written.</summary>
public abstract class DataFolderContract(ReleaseBuild release) : IDisposable
{
    private const int Terminate = 15;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private static readonly string Models = Path.Combine(Checkout.Root, "models");
    private readonly TemporaryFolder _folder = new();

    private string Data => Path.Combine(_folder.Path, "mesh");

    public void Dispose() => _folder.Dispose();

    [SkippableFact]
    public async Task Votes_ratings_receipts_and_added_experts_are_there_and_it_goes_on()
    {
        var missing = await release.EnsureAsync();
        Skip.If(missing is not null, missing);
        var (proposal, receipt, answers) = await WriteAsync();

        await MeshRun.RunAsync(Data, "embedded", async (router, people) =>
        {
            await Eventually.AnswersAsync(async () => await RatingsAsync(router) == 2, "the ratings are read", Limit);
            foreach (var (path, released) in answers)
                ReleasedAnswers.Holds(ReleasedAnswers.ArrayOf(released), ReleasedAnswers.ArrayOf(await router.GetStringAsync(path)), path);
            Assert.Equal(("promoted", 2000), (await people.StatusAsync(proposal), (await people.ConfigurationAsync()).Security?.RateLimit));
            await Eventually.AnswersAsync(() => router.HasReadyAsync(7), "the added expert is ready too", Limit);
            Assert.Equal(Receipts.Answer, await router.AskAsync(Receipts.Question, "sums"));

            foreach (var file in (string[])[receipt, await Receipts.RecordedAsync(router, _folder.Path)])
                Assert.Contains("It is in the ledger", await RunAsync("verify", file));
            Assert.DoesNotContain("lost", await RunAsync("ledger", "verify"));
            await release.RunAsync(Data, "ledger", "verify");

            // Entries of today's format follow the release's.
            var memory = (await RunAsync("remember", "Who is on call?", "Sam is.")).Split('\n')[0];
            var sharing = (await RunAsync("remember", "share", memory, "--as", "ada"))[..64];
            await people.ApproveAsync(sharing, "ben", "cleo");
            await people.PromotedAsync(sharing, Limit);
            await RunAsync("ledger", "verify");
        });
    }

    /// <summary>Uses the release as people do, and stops it.</summary>
    /// <returns>The hash of a proposal, the file of an answer with a receipt, and what the release answered at some paths.</returns>
    private async Task<(string Proposal, string Receipt, Dictionary<string, string> Answers)> WriteAsync()
    {
        var port = MeshFixture.FreePort();
        using var router = new HttpClient { BaseAddress = new($"http://127.0.0.1:{port}"), Timeout = Limit };
        // The models of this checkout, because the folder keeps their paths.
        string[] command =
        [
            .. AppHostProcess.Terminal, "dotnet", release.AppHost, $"--Mesh:Data={Data}", $"--Mesh:Port={port}", "--Mesh:Sidecar=embedded", $"--Mesh:Models={Models}",
            "--Mesh:SelfPrompt:Interval=00:00:00",
        ];
        using var host = AppHostProcess.Start(new ProcessStartInfo(command[0], command[1..]));
        await host.SaysAsync("is up");
        await new People(router, Data).ReadyAsync(Limit);
        var proposal = await release.VoteInAsync(Data, "rate-limit", "2000");
        await PostAsync(router, "/mesh/experts", new { id = "sums", model_path = Path.Combine(Models, "arithmetic.gguf") });
        await Eventually.AnswersAsync(() => router.HasReadyAsync(7), "all experts are ready", Limit);
        foreach (var (model, vote) in ((string, string)[])[("generalist", "up"), ("lexicon", "down")])
        {
            var id = JsonElement.Parse(await PostAsync(router, "/v1/chat/completions", RouterClient.Chat("Define river.", model, maxTokens: 16))).GetProperty("id").GetString();
            await PostAsync(router, "/mesh/feedback", new { completion_id = id, vote, prompt = "Define river." });
        }
        await Eventually.AnswersAsync(async () => await RatingsAsync(router) == 2, "the ratings are learned", Limit);
        var receipt = await Receipts.RecordedAsync(router, _folder.Path);

        var entries = Enumerable.Range(0, int.Parse((await router.GetStringAsync("/ledger/checkpoint")).Split('\n')[1], null)).Select(index => $"/ledger/entry/{index}");
        var answers = new Dictionary<string, string>();
        foreach (var path in (string[])["/governance/configuration", "/governance/history", "/mesh/feedback", "/mesh/learning/feedback", .. entries])
            answers[path] = await router.GetStringAsync(path);
        Assert.Equal(0, MeshFixture.Kill(host.Process.Id, Terminate));
        await host.ExitAsync();
        return (proposal, receipt, answers);
    }

    private async Task<string> RunAsync(params string[] arguments)
    {
        var (code, said) = await MeshTool.RunAsync(Data, arguments);
        Assert.True(code == 0, said);
        return said;
    }

    private static async Task<int> RatingsAsync(HttpClient router) => (await router.GetFromJsonAsync<JsonElement>("/mesh/learning")).GetProperty("lessons").GetInt32();

    private static async Task<string> PostAsync(HttpClient router, string path, object body)
    {
        using var response = await router.PostAsJsonAsync(path, body);
        var answer = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {answer}");
        return answer;
    }
}

[Trait("Suite", "Full")]
public sealed class DataFolderOfTheLastRelease() : DataFolderContract(ReleaseBuild.Last);

[Trait("Suite", "Full")]
public sealed class DataFolderOfFormat10() : DataFolderContract(ReleaseBuild.OfFormat10);

[Trait("Suite", "Full")]
public sealed class DataFolderOfFormat6() : DataFolderContract(ReleaseBuild.OfFormat6);
