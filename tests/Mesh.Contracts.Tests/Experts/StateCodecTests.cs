using Mesh.Contracts.Experts;

namespace Mesh.Contracts.Tests.Experts;

public sealed class StateCodecTests
{
    private static readonly int[][] Texts = [[1, 2], [3]];
    private static readonly float[][][] States = [[[1, 0], [0.5f, -0.25f]], [[0, 1]]];

    [Fact]
    public void Texts_and_states_come_back_as_they_were_written()
    {
        Assert.Equal(Texts, StateCodec.ReadTexts(StateCodec.Write(Texts)));
        Assert.Equal(States, StateCodec.ReadStates(StateCodec.Write(States), Texts));
    }

    [Fact]
    public void A_worker_that_knows_only_embeddings_refuses_the_request() => Assert.Throws<ArgumentException>(() => EmbeddingCodec.ReadTexts(StateCodec.Write(Texts)));

    [Fact]
    public void Too_many_tokens_a_short_answer_and_a_value_that_is_no_number_are_refused()
    {
        Assert.Throws<ArgumentException>(() => StateCodec.ReadTexts(StateCodec.Write([new int[StateCodec.MaxTokens + 1]])));
        Assert.Throws<ArgumentException>(() => StateCodec.ReadStates(StateCodec.Write(States)[..^2], Texts));
        Assert.Throws<ArgumentException>(() => StateCodec.ReadStates(StateCodec.Write([[[float.NaN]]]), [[1]]));
    }
}
