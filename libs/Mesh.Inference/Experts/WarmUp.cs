using System.Diagnostics;
using Mesh.Inference.Decoding;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;

namespace Mesh.Inference.Experts;

/// <summary>
/// Decodes one token. That shows that the model runs, brings its weights into memory, and gives a first guess of its speed. The guess is low as a rule; real requests
/// correct it.
/// </summary>
internal static class WarmUp
{
    /// <summary>A processor reads a prompt at least this many times as fast as it writes.</summary>
    private const int PromptGain = 2;

    /// <summary>A GPU reads as many tokens as it would write in so many seconds, which takes it about a tenth of that.</summary>
    private const int BatchSeconds = 20;

    /// <summary>From this length on, a GPU computes a batch with the kernels for prompts.</summary>
    internal const int MinBatch = 32;

    /// <summary>Leaves the cache empty.</summary>
    /// <exception cref="ModelLoadException">The model does not run.</exception>
    public static Speed Run(DecodeContext context, LlamaModel model)
    {
        var speed = Decode(1);
        if (!model.Weights.IsOnGpu)
            return speed;
        // Metal reports a failure only with the next decode.
        var warm = Decode(1);
        // A driver may compile the kernels for prompts at their first use. Layers that are left to the CPU would take long on one thread.
        if (model.Card.Offload!.IsWhole)
        {
            var full = Math.Min(context.BatchTokens, model.Plan.ContextLength);
            Decode((int)Math.Min(full, Math.Max(MinBatch, BatchSeconds * warm.Generated)));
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

    /// <summary>Warms up an encoder, which only reads.</summary>
    public static Speed Run(Embedder embedder)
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
