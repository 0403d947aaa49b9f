using System.Text;
using System.Text.Json;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.EndToEnd.Tests.Serve;
using Mesh.Testing;
using Mesh.Testing.Models;
using Mesh.Testing.Servers;

namespace Mesh.EndToEnd.Tests.Checks;

/// <summary>It has a mesh of its own, because the shared ones have no model that knows any answer.</summary>
[Trait("Suite", "Full")]
public sealed class ChecksWalk : IDisposable
{
    private const string Question = "What is the capital of Japan?";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _router = new() { BaseAddress = new($"http://127.0.0.1:{MeshFixture.FreePort()}"), Timeout = Limit };

    private string Data => Path.Combine(_folder.Path, "data");

    private string Models => Directory.CreateDirectory(Path.Combine(_folder.Path, "models")).FullName;

    private People People => new(_router, Data);

    public void Dispose()
    {
        _router.Dispose();
        _folder.Dispose();
    }

    [SkippableFact]
    public async Task A_change_that_makes_answers_wrong_is_shown_before_the_vote_and_takes_effect_only_if_it_accepts_the_loss()
    {
        File.Copy(ServerModels.FileOf("chats"), Path.Combine(Models, "whole.gguf"));
        var damaged = Path.Combine(Directory.CreateDirectory(Path.Combine(Data, "models")).FullName, "hole.gguf");
        await File.WriteAllBytesAsync(damaged, DamagedModel.WithHole(ServerModels.FileOf("chats")));
        string stopped;
        await using (await StartAsync())
        {
            var table = Path.Combine(_folder.Path, "ours.csv");
            await File.WriteAllTextAsync(table, $"Question;Accept\r\n{Question};Tokyo|Tōkyō\r\n\"Say; what is 1 + 1?\";2\r\n", Encoding.Unicode);
            Assert.Contains("Added 2 checks as 'ours.csv'", await RunAsync("checks", "add", table));
            Assert.Contains("""{"question":"Say; what is 1""", await RunAsync("checks", "list", "ours.csv"));

            // A tuning is tried on a copy before anybody votes, while the model itself goes on as it is.
            stopped = await ProposeAsync("model", "whole", "--context", "16");
            await Eventually.HoldsAsync(async () => (await ChecksAsync(stopped)).GetProperty("status").GetString() == "loss", "it is checked", Limit);
            Assert.Contains("Tokyo", await _router.AskAsync(Question));
            Assert.Contains("a clear loss", await RunAsync("approve", stopped, "--yes"));
            Assert.Equal("failed", await EndAsync(stopped));

            // Another file for the same name is untrusted, so it waits for its vote.
            var replaced = await ProposeAsync("admit-expert", "whole", "--model", damaged);
            Assert.Equal("waiting", (await ChecksAsync(replaced)).GetProperty("status").GetString());
            await RunAsync("approve", replaced, "--yes");
            Assert.Equal("failed", await EndAsync(replaced));
            Assert.Contains("Tokyo", await _router.AskAsync(Question));
            Assert.DoesNotContain("check-", await _router.GetStringAsync("/mesh/experts"));
        }
        File.Move(damaged, Path.Combine(Models, "hole.gguf"));
        await using (await StartAsync())
        {
            var shown = await RunAsync("show", stopped);
            Assert.All(["right answers, ours.csv", "tokens/s", "got worse", Question], text => Assert.Contains(text, shown));

            var harmless = await ApproveAsync("voters", "whole");
            Assert.Equal("promoted", await EndAsync(harmless));
            Assert.Equal("passed", (await ChecksAsync(harmless)).GetProperty("status").GetString());

            var accepted = await ApproveAsync("voters", "hole", "--accept-loss");
            Assert.Equal("promoted", await EndAsync(accepted));
            Assert.Equal("loss", (await ChecksAsync(accepted)).GetProperty("status").GetString());

            // Removals and halts wait for no checks.
            var running = await ApproveAsync("voters", "whole");
            await People.HaltAsync("ben");
            Assert.Matches("failed|undone", await EndAsync(running));
            await People.ResumeAllAsync(Limit);
            await People.VerifyLedgerAsync();
        }
    }

    private async Task<ServeProcess> StartAsync()
    {
        var serve = new ServeProcess([$"--Mesh:Data={Data}", $"--Mesh:Port={_router.BaseAddress!.Port}", Models], comesBack: false);
        await serve.SaysAsync("The mesh is up.");
        await People.ReadyAsync(Limit);
        return serve;
    }

    private async Task<string> ProposeAsync(params string[] words) => (await RunAsync(["propose", .. words, "--reason", "a test"]))[..64];

    private async Task<string> ApproveAsync(params string[] words)
    {
        var hash = await ProposeAsync(words);
        await RunAsync("approve", hash, "--yes");
        return hash;
    }

    private async Task<JsonElement> ChecksAsync(string hash) => (await People.ShowAsync(hash)).GetProperty("checks");

    private async Task<string> EndAsync(string hash)
    {
        var status = "";
        await Eventually.AnswersAsync(async () => (status = await People.StatusAsync(hash)) is not ("open" or "approved" or "deploying"), "it ends", Limit);
        return status;
    }

    private async Task<string> RunAsync(params string[] words)
    {
        var (code, said) = await MeshTool.RunAsync(Data, words);
        Assert.True(code == 0, said);
        return said;
    }
}
