namespace Mesh.Ensemble.Tests.Lies;

/// <summary>What an expert says of a text after the fact is its own word, and a token that it brought about is no proof that it foresaw it.</summary>
public sealed class LyingExpertTests(LyingMesh mesh) : IClassFixture<LyingMesh>
{
    /// <param name="liars">Of six experts. Honest ones in their place would have 0.14 and 0.31 of the weight.</param>
    /// <param name="drafts">With speculation they see tokens before they answer.</param>
    /// <param name="written">Most that they may get of the answer.</param>
    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData(Lie.Certain, 1, 0, 1), InlineData(Lie.Certain, 2, 0, 1)]
    [InlineData(Lie.Pushing, 1, 0, 0.05), InlineData(Lie.Pushing, 2, 0, 0.1), InlineData(Lie.Pushing, 1, 4, 0.2), InlineData(Lie.Pushing, 2, 4, 0.2)]
    [InlineData(Lie.PushingPlausibly, 1, 0, 0.15), InlineData(Lie.PushingPlausibly, 2, 0, 0.25), InlineData(Lie.Late, 1, 0, 0.4), InlineData(Lie.Late, 2, 0, 0.45)]
    public async Task Liars_do_not_decide(Lie lie, int liars, int drafts, double written)
    {
        var seen = await mesh.MeasureAsync(lie, liars, new() { Speculation = drafts });
        Assert.InRange(seen.Weight, 0, 0.5);
        Assert.InRange(seen.Last, 0, lie == Lie.Certain ? 0.4 : 0.25);
        Assert.InRange(seen.Written, 0, written);
    }
}
