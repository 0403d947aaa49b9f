using System.Net.Http.Json;
using System.Text.Json;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.OldData;

/// <summary>Whole data folders that AppHost left in the releases before <c>mesh serve</c>. Nothing that is asked of them expires.</summary>
[Trait("Suite", "Full")]
public sealed class OldAppHostTests
{
    [Theory, InlineData(6)]
    public async Task Votes_ratings_receipts_and_added_experts_are_there_and_it_goes_on(int format)
    {
        using var folder = new TemporaryFolder();
        await OldArchive.UnpackAsync($"format-{format}", folder.Path);
        var (data, fixture) = (Path.Combine(folder.Path, "home"), JsonElement.Parse(File.ReadAllText(Path.Combine(folder.Path, "fixture.json"))));

        await MeshRun.RunAsync(data, "embedded", async (router, people) =>
        {
            await Eventually.AnswersAsync(
                async () => (await router.GetFromJsonAsync<JsonElement>("/mesh/learning")).GetProperty("lessons").GetInt32() == 2,
                "the ratings are read", MeshRun.Limit);
            foreach (var page in fixture.GetProperty("pages").EnumerateArray())
            {
                var (path, released) = ($"{page.GetProperty("path")}", $"{page.GetProperty("answer")}");
                ReleasedAnswers.Holds(ReleasedAnswers.ArrayOf(released), ReleasedAnswers.ArrayOf(await router.GetStringAsync(path)), path);
            }
            Assert.Equal(2000, (await people.ConfigurationAsync()).Security?.RateLimit);
            // Its file was on the machine that wrote the archive.
            Assert.Contains(await router.ExpertsAsync(), expert => expert.Id == "sums");

            foreach (var file in (string[])[Path.Combine(folder.Path, "receipt.json"), await Receipts.RecordedAsync(router, folder.Path)])
                Assert.Contains("It is in the ledger", await RunAsync("verify", file));

            // Entries of today's format follow the release's.
            var memory = (await RunAsync("remember", "Who is on call?", "Sam is.")).Split('\n')[0];
            var sharing = (await RunAsync("remember", "share", memory, "--as", "ada"))[..64];
            await people.ApproveAsync(sharing, "ben", "cleo");
            await people.PromotedAsync(sharing, MeshRun.Limit);
            Assert.DoesNotContain("lost", await RunAsync("ledger", "verify"));
        });

        async Task<string> RunAsync(params string[] arguments)
        {
            var (code, said) = await MeshTool.RunAsync(data, arguments);
            Assert.True(code == 0, said);
            return said;
        }
    }
}
