using Mesh.Memory.Vectors;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Memory.Tests.Vectors;

public sealed class VectorJudgeTests
{
    private const string Question = "Which bus goes to the zoo?", Possible = "What line should I take to the zoo?", Likely = "What bus do I catch for the zoo?";

    private readonly FakeTimeProvider _time = new();
    private readonly MemoryIndex _index;
    private Func<VectorModel[]> _models = () => throw new InvalidOperationException("No model may be asked.");

    public VectorJudgeTests() => (_index = new(new(() => _models(), _time))).Add("ann", "1", Question, "Bus 47.");

    [Fact]
    public async Task No_model_is_asked_where_the_words_are_clear() => Assert.Equal((true, false), (await FindsAsync(Question), await FindsAsync("Which bus goes to the port?")));

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_model_accepts_what_is_near_and_only_an_embedding_model_refuses(bool mayRefuse)
    {
        _models = () => [Good() with { MayRefuse = mayRefuse }];
        Assert.Equal((true, !mayRefuse), (await FindsAsync(Possible), await FindsAsync(Likely)));
    }

    [Fact]
    public async Task A_model_that_only_counts_words_has_no_say_and_the_next_one_is_asked()
    {
        var words = Calibration.Probes.SelectMany(row => row).SelectMany(WordsOf).Distinct().ToArray();
        var useless = Model("useless", text => [.. words.Select(word => WordsOf(text).Contains(word) ? 1f : 0)]);
        _models = () => [useless];
        Assert.Equal((false, true), (await FindsAsync(Possible), await FindsAsync(Likely)));
        _models = () => [useless, Good()];
        Assert.True(await FindsAsync(Possible));

        static string[] WordsOf(string text) => text.Split(' ', '?', '\'');
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task After_a_timeout_the_words_decide_among_the_memories_that_are_left(bool isDeleted)
    {
        _models = () => [Good() with { EmbedAsync = (_, _) => new TaskCompletionSource<IReadOnlyList<float[]>?>().Task }];
        var finding = FindsAsync(Likely);
        if (isDeleted)
            _index.Remove("ann", "1");
        _time.Advance(VectorJudge.CompareTimeout);
        Assert.Equal(!isDeleted, await finding);
    }

    [Fact]
    public async Task A_model_that_failed_is_tried_again_later()
    {
        _models = () => [Good() with { EmbedAsync = (_, _) => Task.FromResult<IReadOnlyList<float[]>?>(null) }];
        Assert.False(await FindsAsync(Possible));
        _models = () => [Good()];
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(await FindsAsync(Possible));
    }

    private static VectorModel Good() => Model("good", text => text == Likely ? [-1, 0] : Calibration.Probes.Any(row => row[2] == text) ? [0, 1] : [1, 0]);

    private static VectorModel Model(string name, Func<string, float[]> embed) =>
        new(name, (texts, _) => Task.FromResult<IReadOnlyList<float[]>?>([.. texts.Select(embed)])) { MayRefuse = true };

    private async Task<bool> FindsAsync(string message) => await _index.FindAsync(["ann"], message, default) is [_];
}
