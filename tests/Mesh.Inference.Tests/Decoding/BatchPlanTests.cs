using Mesh.Contracts.Steps;
using Mesh.Inference.Decoding;

namespace Mesh.Inference.Tests.Decoding;

public sealed class BatchPlanTests
{
    /// <summary>Each batch takes 0.8 s and 1 ms a token, as where weights are copied to the GPU for it.</summary>
    [Theory]
    [InlineData(nameof(BatchCost.Proportional), false, 64), InlineData(nameof(BatchCost.Falling), false, 512), InlineData(nameof(BatchCost.Fixed), false, 512)]
    [InlineData(nameof(BatchCost.Proportional), true, 32), InlineData(nameof(BatchCost.Falling), true, 32), InlineData(nameof(BatchCost.Fixed), true, 511)]
    public void A_prompt_is_read_in_full_batches_where_small_ones_cost_more(string cost, bool besideAnAnswer, int tokens)
    {
        using var batch = new BatchBuffer(512);
        var speed = new SpeedMeter();
        var plan = new BatchPlan(batch, new(), alone: false, outputs: 128, speed, Enum.Parse<BatchCost>(cost), memory: default);
        List<StepWork> running = besideAnAnswer ? [Work(0, 5000), Work(1, 1)] : [Work(0, 5000)];
        for (var i = 0; i < 20; i++)
        {
            plan.Build(running);
            speed.Learn(batch.Count, TimeSpan.FromMilliseconds(800 + batch.Count));
        }
        Assert.Equal(tokens, running[0].BatchCount);
    }

    [Fact]
    public void With_recurrent_and_sliding_layers_answers_and_a_prompt_take_turns()
    {
        using var batch = new BatchBuffer(512);
        var plan = new BatchPlan(batch, new(), alone: false, outputs: 128, new(), BatchCost.Fixed, new(IsRecurrent: true, Window: 128, IsChunked: false));
        List<StepWork> running = [Work(0, 5000), Work(1, 1), Work(2, 1)];
        foreach (var expected in (int[][])[[0, 1, 1], [512, 0, 0], [0, 1, 1]])
        {
            plan.Build(running);
            Assert.Equal(expected, running.Select(work => work.BatchCount));
        }
    }

    private static StepWork Work(int sequence, int tokens)
    {
        var request = new StepRequest();
        request.Append(new int[tokens]);
        return new() { Request = request, Sequence = new(sequence, sequence, tokens, 1), End = tokens, FirstRow = tokens - 1 };
    }
}
