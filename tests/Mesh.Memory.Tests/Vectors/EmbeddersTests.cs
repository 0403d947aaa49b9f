using Mesh.Memory.Vectors;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Memory.Tests.Vectors;

public sealed class EmbeddersTests
{
    private const string Question = "Which bus goes to the zoo?", Close = "To the zoo goes which bus?", Free = "Which line runs to the zoo?", Foreign = "动物园怎么去？";

    private readonly FakeTimeProvider _time = new();
    private readonly MemoryIndex _index;
    private VectorModel[] _models = [];
    private int _calls;

    public EmbeddersTests() => (_index = new(new(() => _models, _time))).Add("ann", "1", Question, "Bus 47.");

    [Fact]
    public async Task A_memory_survives_the_arrival_change_and_loss_of_a_model()
    {
        Assert.False(await FindsAsync(Free));
        foreach (var width in new[] { 4, 70 })
        {
            _models = [Good(width)];
            Assert.Equal((true, false), (await FindsAsync(Free), await FindsAsync(Foreign)));
            Assert.Equal((true, false), (await _index.EmbedSomeAsync(default), await _index.EmbedSomeAsync(default)));
            Assert.True(await FindsAsync(Foreign));
        }
        _models = [];
        Assert.True(await FindsAsync(Close));
    }

    [Fact]
    public async Task The_same_question_and_a_repeated_search_ask_no_model()
    {
        _models = [Good()];
        Assert.Equal((true, 0), (await FindsAsync(Question), _calls));
        await FindsAsync(Free);
        _calls = 0;
        Assert.Equal((true, 0), (await FindsAsync(Free), _calls));
    }

    [Theory, InlineData(1f), InlineData(0f), InlineData(float.NaN)]
    public async Task A_model_that_tells_nothing_apart_has_no_say_and_the_next_one_is_asked(float value)
    {
        _models = [Model("useless", _ => [value, value])];
        Assert.Equal((false, true), (await FindsAsync(Free), await FindsAsync(Close)));
        _models = [.. _models, Good()];
        Assert.True(await FindsAsync(Free));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task After_a_timeout_the_letters_decide_among_the_memories_that_are_left(bool isDeleted)
    {
        _models = [new("silent", (_, _) => new TaskCompletionSource<IReadOnlyList<float[]>?>().Task)];
        var finding = FindsAsync(Close);
        if (isDeleted)
            _index.Remove("ann", "1");
        _time.Advance(Embedder.CalibrationWait);
        Assert.Equal(!isDeleted, await finding);
    }

    [Fact]
    public async Task A_model_that_failed_is_tried_again_later()
    {
        var works = true;
        _models = [new("unsteady", async (texts, stop) => works ? await Good().EmbedAsync(texts, stop) : null)];
        await _index.EmbedSomeAsync(default);
        works = false;
        Assert.False(await FindsAsync(Free));
        works = true;
        Assert.False(await FindsAsync(Free));
        _time.Advance(Embedder.RetryDelay);
        Assert.True(await FindsAsync(Free));
    }

    /// <summary>The sample's texts come in threes, of which the last means something else.</summary>
    private VectorModel Good(int width = 4) =>
        Model($"good{width}", text => [1, Calibration.Texts.ToList().IndexOf(text) % 3 == 2 ? 9 : 0, .. new float[width - 2]]);

    private VectorModel Model(string name, Func<string, float[]> embed) => new(name, (texts, _) =>
    {
        _calls++;
        return Task.FromResult<IReadOnlyList<float[]>?>([.. texts.Select(embed)]);
    });

    private async Task<bool> FindsAsync(string message) => await _index.FindAsync(["ann"], message, default) is [_];
}
