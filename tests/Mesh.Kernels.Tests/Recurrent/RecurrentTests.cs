using Mesh.Kernels.Recurrent;
using Mesh.Kernels.Work;

namespace Mesh.Kernels.Tests.Recurrent;

public sealed unsafe class RecurrentTests : IDisposable
{
    private readonly GuardedMemory _memory = new();
    private readonly Random _random = new(1);

    [KernelTheory]
    [InlineData(8, 1, 1), InlineData(136, 2, 3), InlineData(264, 29, 1), InlineData(16, 30, 2), InlineData(128, 67, 1)]
    public void A_convolution_sums_each_channels_last_four_inputs(int channels, int tokens, int sequences) => Team.WithEach(team =>
    {
        var convolution = new Convolution
        {
            Inputs = Draw(tokens + 3, channels, sequences),
            Weights = Draw(4, channels),
            Outputs = Draw(channels, tokens, sequences),
        };

        team.Run(convolution, threads: _random.Next(1, 4));

        for (var sequence = 0; sequence < sequences; sequence++)
            for (var token = 0; token < tokens; token++)
                for (var channel = 0; channel < channels; channel++)
                    Assert.Equal(
                        Dot(Row(convolution.Inputs, channel, sequence)[token..(token + 4)], Row(convolution.Weights, channel)),
                        Row(convolution.Outputs, token, sequence)[channel], 1e-6);
    });

    [KernelTheory]
    [InlineData(32, 1, 1, 1, 1, 1), InlineData(128, 2, 4, 9, 2, 1), InlineData(64, 1, 3, 7, 3, 4), InlineData(96, 2, 2, 2, 1, 4)]
    public void The_delta_rule_gives_its_outputs_and_last_states(int length, int keyHeads, int heads, int tokens, int sequences, int snapshots) =>
        Team.WithEach(team =>
        {
            View states = Draw(length, length, heads, sequences), newStates = Draw(length, length, heads, sequences * snapshots);
            var rule = new DeltaRule
            {
                Queries = Draw(length, keyHeads, tokens, sequences, 0.2f),
                Keys = Draw(length, keyHeads, tokens, sequences, 0.2f),
                Values = Draw(length, heads, tokens, sequences),
                Decays = Draw(1, heads, tokens, sequences, 0.2f),
                Rates = Draw(1, heads, tokens, sequences),
                Outputs = Draw(length, heads, tokens, sequences),
                States = (float*)states.Data,
                NewStates = (float*)newStates.Data,
                Snapshots = snapshots,
            };

            team.Run(rule, threads: _random.Next(1, 4));

            for (var sequence = 0; sequence < sequences; sequence++)
                for (var head = 0; head < heads; head++)
                    for (var row = 0; row < length; row++)
                        Follow(rule, Row(states, row, head, sequence), newStates, sequence, head, row);
        });

    public void Dispose() => _memory.Dispose();

    private static void Follow(DeltaRule rule, double[] state, View newStates, int sequence, int head, int row)
    {
        for (var token = 0; token < rule.Values.Matrices; token++)
        {
            var (key, decay) = (Of(rule.Keys), Math.Exp(Of(rule.Decays)[0]));
            var delta = (Of(rule.Values)[row] - decay * Dot(state, key)) * Of(rule.Rates)[0];
            state = [.. state.Zip(key, (kept, learnt) => decay * kept + delta * learnt)];
            Assert.Equal(Dot(state, Of(rule.Queries)) / Math.Sqrt(key.Length), Of(rule.Outputs)[row], 1e-4);
            if (rule.Values.Matrices - 1 - token is var age && age < rule.Snapshots)
                Assert.Equal(state, Row(newStates, row, head, age * rule.Values.Batches + sequence), (a, b) => Math.Abs(a - b) < 1e-4);

            double[] Of(View view) => Row(view, head % view.Rows, token, sequence);
        }
    }

    private static double Dot(double[] a, double[] b) => a.Zip(b, (x, y) => x * y).Sum();

    private static double[] Row(View view, int row, int matrix = 0, int batch = 0) =>
        [.. new Span<float>(view.Row(row, matrix, batch), view.Columns).ToArray().Select(number => (double)number)];

    private View Draw(int columns, int rows, int matrices = 1, int batches = 1, float greatest = 1)
    {
        float[] numbers = [.. Enumerable.Range(0, columns * rows * matrices * batches).Select(_ => greatest * (2 * _random.NextSingle() - 1))];
        return Views.Dense(_memory.Copy<float>(numbers), columns, 4 * columns, rows, matrices, batches);
    }
}
