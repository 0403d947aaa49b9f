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

    /// <summary>Leaves the cache empty.</summary>
    /// <exception cref="ModelLoadException">The model does not run.</exception>
    public static Speed Run(DecodeContext context, LlamaModel model)
    {
        // On one thread, a prompt would take long in layers that are left to the CPU.
        var tokens = model.Card.Offload!.IsWhole ? Math.Min(context.BatchTokens, model.Plan.ContextLength) : 1;
        using var batch = new BatchBuffer(tokens);
        Fill(1);
        var start = Stopwatch.GetTimestamp();
        Decode();
        var speed = Since(start);
        // A GPU has other kernels for a prompt, and its driver may compile them at their first use.
        if (tokens > 1)
        {
            Fill(tokens);
            Decode();
            Fill(1);
        }
        // Metal reports a failure only with the next decode.
        if (model.Weights.IsOnGpu)
            Decode();
        return speed;

        void Fill(int count)
        {
            batch.Clear();
            for (var i = 0; i < count; i++)
                batch.Add(token: 0, i, sequence: 0, output: i == count - 1 || model.Plan.Header.Stage is { IsLast: false });
        }

        void Decode()
        {
            var result = context.DecodeOnOneThread(batch);
            context.Clear(0);
            if (result != DecodeResult.Ok)
                throw new ModelLoadException($"The model loads but does not run: llama_decode returned {result}.");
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
