using System.Diagnostics;
using Mesh.Contracts.Experts;
using Mesh.Inference.Decoding;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;

namespace Mesh.Inference.Experts;

/// <summary>
/// Decodes one token. That shows that the model runs, brings its weights into memory, and gives a first guess of its speed. The guess is low as a rule; real requests
/// correct it. A GPU also reads a batch.
/// </summary>
internal static class WarmUp
{
    /// <summary>A processor reads a prompt at least this many times as fast as it writes.</summary>
    private const int PromptGain = 2;

    /// <summary>A GPU reads as many tokens as it would write in so many seconds, which takes it about a tenth of that.</summary>
    private const int BatchSeconds = 20;

    /// <summary>From this length on, a GPU computes a batch with the kernels for prompts.</summary>
    private const int MinBatch = 32;

    /// <summary>Up to this size, compiling the kernels takes longer than a token, and one more token costs a start next to nothing.</summary>
    private const long SmallBytes = 128 << 20;

    /// <summary>Leaves the cache empty.</summary>
    /// <exception cref="ModelLoadException">The model does not run.</exception>
    public static Speed Run(DecodeContext context, LlamaModel model)
    {
        var speed = Guess(model.Bytes, () => Decode(1));
        if (!model.Weights.IsOnGpu)
            return speed;
        // Metal reports a failure only with the next decode.
        var warm = Decode(1);
        if (BatchOf(model.Card.Offload!, warm, Math.Min(context.BatchTokens, model.Plan.ContextLength)) is > 0 and var batchTokens)
        {
            Decode(batchTokens);
            Decode(1);
        }
        return speed;

        Speed Decode(int tokens)
        {
            using var batch = new BatchBuffer(tokens);
            for (var i = 0; i < tokens; i++)
                batch.Add(token: 0, i, sequence: 0, output: i == tokens - 1 || model.Plan.Header.Stage is { IsLast: false });
            var start = Stopwatch.GetTimestamp();
            var result = context.DecodeOnOneThread(batch);
            context.Clear(0);
            return result == DecodeResult.Ok
                ? Since(start)
                : throw new ModelLoadException($"The model loads but does not run: llama_decode returned {result}.");
        }
    }

    /// <summary>Tokens to read at once, because a driver may compile the kernels for prompts at their first use. 0: none.</summary>
    /// <remarks>Layers on the CPU would take long on one thread. So would Mesa's software device, and in Mesa 22 it can crash then.</remarks>
    internal static int BatchOf(Offload offload, Speed warm, int full) =>
        !offload.IsWhole || offload.Device.Contains("llvmpipe", StringComparison.Ordinal) ? 0
        : (int)Math.Min(full, Math.Max(MinBatch, BatchSeconds * warm.Generated));

    /// <summary>Warms up an encoder, which only reads.</summary>
    public static Speed Run(Embedder embedder, LlamaModel model) => Guess(model.Bytes, () => Embed(embedder));

    internal static Speed Guess(long modelBytes, Func<Speed> decode)
    {
        if (modelBytes <= SmallBytes)
            decode();
        return decode();
    }

    private static Speed Embed(Embedder embedder)
    {
        var start = Stopwatch.GetTimestamp();
        try
        {
            embedder.Embed([0]);
        }
        catch (InvalidOperationException fault)
        {
            throw new ModelLoadException($"The model loads but does not run: {fault.Message}", fault);
        }
        return Since(start);
    }

    private static Speed Since(long start)
    {
        var speed = (float)(1 / Stopwatch.GetElapsedTime(start).TotalSeconds);
        return new(PromptGain * speed, speed);
    }
}
