using Mesh.Evaluation.Contests;

namespace Mesh.Tool.Tests.Answers.Contests;

/// <summary>Each contender gets the first so many questions right.</summary>
public sealed class RecommendationTests
{
    [Theory]
    [InlineData(30, 45, "large", false, "keep large alone. No mix is ahead beyond chance")]
    [InlineData(30, 62, "large", false, "More questions may show a gain.")]
    [InlineData(30, 75, "large small", true, "It has 0.45 of that one's speed: 4.5 instead of 10.0 tokens per second.")]
    [InlineData(62, 62, "large", false, "keep large alone.")]
    [InlineData(80, 82, "small", true, "let small answer alone. Its lead over large is 20 points")]
    public async Task A_fallback_gets_a_vote_only_for_a_gain_beyond_chance(int small, int mix, string voters, bool changes, string said)
    {
        var advice = await RecommendAsync(new(["large"], ["small"]), 60, small, [Of("large + small", mix)]);
        Assert.Equal(voters.Split(' '), advice.Voters);
        Assert.Contains(said, advice.Text);
        Assert.Matches(changes ? $"^mesh propose voters {voters} --reason \".+\" --as ada$" : "^$", advice.Command ?? "");
    }

    [Theory, InlineData(48, "let large answer alone"), InlineData(62, "let large answer alone"), InlineData(75, "keep the mix")]
    public async Task The_present_mix_must_show_its_gain_too(int mesh, string said)
    {
        var advice = await RecommendAsync(new(["large", "small"], []), mesh, 30, []);
        Assert.StartsWith($"Recommendation: {said}", advice.Text);
        Assert.Equal(mesh == 75, advice.Command is null);
    }

    [Theory, InlineData(1, 2), InlineData(4, 1)]
    public async Task The_more_mixes_are_tried_the_larger_a_gain_must_be(int mixes, int voters) => Assert.Equal(voters,
        (await RecommendAsync(new(["large"], ["small"]), 60, 30, [.. Enumerable.Repeat(Of("large + small", 65), mixes)])).Voters.Length);

    [Fact]
    public async Task A_few_questions_change_nothing() => Assert.Null(
        (await AdviserOf(new(["large"], ["small"])).RecommendAsync(Of("mesh", 0, 9), [Of("large", 0, 9), Of("small", 9, 9)], [], default)).Command);

    private static Advisor AdviserOf(MeshMembers now) => new(now, (name, _) => Task.FromResult(name == "large" ? 10 : 4.5), "ada");

    private static Task<Recommendation> RecommendAsync(MeshMembers now, int mesh, int small, Contender[] mixes) =>
        AdviserOf(now).RecommendAsync(Of("mesh", mesh), [Of("small", small), Of("large", 60)], mixes, default);

    private static Contender Of(string name, int right, int count = 100) =>
        new(name, [.. Enumerable.Repeat(new Reply("", 1, 1, 0, 0, null), count)], [.. Enumerable.Range(0, count).Select(i => i < right)]);
}
