using Mesh.Kernels.Vectors;
using Mesh.Kernels.Work;
using Narrow = Mesh.Kernels.Vectors.Ymm<Mesh.Kernels.Vectors.N0>;

namespace Mesh.Kernels.Recurrent;

/// <summary>The short convolution before a recurrent layer, in single precision. A matrix is a sequence.</summary>
public unsafe struct Convolution : IOperation
{
    public const int Taps = 4;

    /// <summary>The number of channels must be a multiple of this.</summary>
    public const int ChannelUnit = 8;

    /// <summary>So many tokens of so many channels stay in the first cache.</summary>
    private const int BlockTokens = 29, BlockChannels = 128;

    /// <summary>A row for each channel, with its three last inputs and then one for each token.</summary>
    public View Inputs;

    /// <summary>A row for each channel.</summary>
    public View Weights;

    /// <summary>A row for each token.</summary>
    public View Outputs;

    /// <summary>It always takes the narrow vectors, which transpose four numbers of a row. Wider ones would read past the rows.</summary>
    [MethodImpl(Kernel)]
    readonly void IOperation.Run<V>(Workspace workspace, int thread, int threads)
    {
        var taps = (float*)workspace.Own(thread, (Taps + BlockTokens + Taps - 1) * BlockChannels * sizeof(float));
        var blocks = (Outputs.Columns + BlockChannels - 1) / BlockChannels;
        var share = new Share(Outputs.Matrices * blocks, thread, threads);
        for (int item; (item = share.Next(workspace)) >= 0;)
        {
            var (sequence, channel) = (item / blocks, item % blocks * BlockChannels);
            var channels = Math.Min(BlockChannels, Outputs.Columns - channel);
            Transposition<Narrow>.Copy((float*)Weights.Row(channel), Weights.RowStride / sizeof(float), channels, Taps, taps, BlockChannels);
            for (var token = 0; token < Outputs.Rows; token += BlockTokens)
                Convolve(taps, sequence, channel, channels, token, Math.Min(BlockTokens, Outputs.Rows - token));
        }
    }

    /// <param name="taps">Transposed, with room for the inputs behind them.</param>
    [MethodImpl(Kernel)]
    private readonly void Convolve(float* taps, int sequence, int channel, int channels, int firstToken, int tokens)
    {
        const int Row = BlockChannels / ChannelUnit;
        float* from = (float*)Inputs.Row(channel, sequence) + firstToken, inputs = taps + Taps * BlockChannels;
        var (length, stride) = (tokens + Taps - 1, Inputs.RowStride / sizeof(float));
        Transposition<Narrow>.Copy(from, stride, channels, length & ~3, inputs, BlockChannels);
        if (length % 4 != 0)
            Transposition<Narrow>.Copy(from + length - 4, stride, channels, 4, inputs + (length - 4) * BlockChannels, BlockChannels);
        for (var token = 0; token < tokens; token++)
        {
            Narrow* input = (Narrow*)inputs + token * Row, tap = (Narrow*)taps;
            var output = (Narrow*)((float*)Outputs.Row(firstToken + token, sequence) + channel);
            for (var end = output + channels / ChannelUnit; output < end; output++, input++, tap++)
                *output = Narrow.MultiplyAdd(input[3 * Row], tap[3 * Row], Narrow.MultiplyAdd(
                    input[2 * Row], tap[2 * Row], Narrow.MultiplyAdd(input[Row], tap[Row], Narrow.Multiply(*input, *tap))));
        }
    }
}
