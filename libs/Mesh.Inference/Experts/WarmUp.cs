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
    public static Speed Run(DecodeContext context, bool isOnGpu)
    {
        using var batch = new BatchBuffer(1);
        batch.Add(token: 0, position: 0, sequence: 0, output: true);
        var start = Stopwatch.GetTimestamp();
        Decode();
        var speed = Since(start);
        // Metal reports a failure only with the next decode.
        if (isOnGpu)
            Decode();
        return speed;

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
