using System.Runtime.InteropServices;
using System.Text.Json;
using Mesh.Ensemble.Gating;
using Mesh.Testing;

namespace Router.Api.Tests.Features.Learning;

/// <summary>A gate that gives every question to its reader alpha. It does not know gamma, which has no examples.</summary>
public sealed class TrialTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Theory, InlineData(true), InlineData(false), Trait("Suite", "Full")]
    public async Task A_newcomer_is_tried_on_a_small_share_and_earns_the_rest_by_ratings(bool isTrusted)
    {
        await using var router = await StartAsync(isTrusted);
        var tried = (await AskAllAsync(router, 0, 200)).Where(answer => answer.Weight > 0).ToList();
        Assert.InRange(tried.Count, 3, 20);
        Assert.All(tried, answer => Assert.Equal(isTrusted ? 1 : 0.25, answer.Weight, 0.01));

        for (var seed = 200; seed < 400; seed++)
        {
            var (id, weight) = await AskAsync(router, seed);
            await RateAsync(router, id, weight > 0 ? "up" : "down");
        }
        Assert.All(await AskAllAsync(router, 400, 20), answer => Assert.InRange(answer.Weight, 0.7, 1));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task One_that_is_disliked_is_hardly_tried_any_more()
    {
        await using var router = await StartAsync(isTrusted: true);
        foreach (var (id, weight) in await AskAllAsync(router, 0, 200))
            await RateAsync(router, id, weight > 0 ? "down" : "up");
        Assert.DoesNotContain(await AskAllAsync(router, 200, 100), answer => answer.Weight > 0);
    }

    [Fact]
    public async Task A_request_that_learns_nothing_tries_nobody()
    {
        await using var router = await StartAsync(isTrusted: true);
        for (var seed = 0; seed < 100; seed++)
            Assert.Equal(0, (await AskAsync(router, seed, learning: false)).Weight);
    }

    public void Dispose() => _folder.Dispose();

    private static async Task RateAsync(RouterHost router, string id, string vote) =>
        (await router.PostAsync("/mesh/feedback", JsonSerializer.Serialize(new { completion_id = id, vote }))).EnsureSuccessStatusCode().Dispose();

    private static async Task<List<(string Id, double Weight)>> AskAllAsync(RouterHost router, int firstSeed, int count)
    {
        var answers = new List<(string, double)>();
        for (var seed = firstSeed; seed < firstSeed + count; seed++)
            answers.Add(await AskAsync(router, seed));
        return answers;
    }

    /// <returns>With the answer's id, gamma's weight in it.</returns>
    private static async Task<(string Id, double Weight)> AskAsync(RouterHost router, int seed, bool learning = true)
    {
        var answer = await router.AskAsync("/v1/completions", new { prompt = $"When do you open on day {seed}?", seed, max_tokens = 1, mesh = new { trace = true, learning } });
        var votes = answer.GetProperty("choices")[0].GetProperty("mesh").GetProperty("tokens")[0].GetProperty("votes").EnumerateArray();
        return (answer.GetProperty("id").GetString()!, votes.Where(vote => vote.GetProperty("expert").GetString() == "gamma").Sum(vote => vote.GetProperty("weight").GetDouble()));
    }

    private async Task<RouterHost> StartAsync(bool isTrusted)
    {
        var (path, experts) = (Path.Combine(_folder.Path, "gate.json"), new ScriptedWorkers());
        var map = new QuestionMap("alpha", 0.9, [8, 0], MemoryMarshal.AsBytes(new float[2 * WordStates.Width].AsSpan()).ToArray())
        {
            Profile = ReaderProfile.Of([WordStates.Of("Hi")], null),
        };
        new GateModel(ScriptedWorkers.Tokenizer.Fingerprint, ["alpha", "beta"], [], [0, 0], 0, 0.999, 1, map).Save(path, null);
        foreach (var (i, name) in new[] { "alpha", "beta", "gamma" }.Index())
            experts.PutToy(name, i + 1);
        if (!isTrusted)
            experts.Join(new JoinedReplica("gamma"));
        experts.OnRead = (_, text, _) => Task.FromResult(WordStates.Of(ScriptedWorkers.Tokenizer.Decode(text)));
        return await RouterHost.StartToysAsync(experts, settings: [$"--Mesh:GateFile={path}", $"--Mesh:Data={_folder.Path}", "--Mesh:OwnWorkers=true"]);
    }
}
