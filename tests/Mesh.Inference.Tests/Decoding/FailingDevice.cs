using Mesh.Inference.Loading;
using Mesh.Inference.Native;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>
/// Makes a real context fail as on Metal: one decode computes nonsense and reports success, and all later ones in that context fail.
/// Weights are shared within a process, so the model needs a file of its own.
/// </summary>
internal sealed unsafe class FailingDevice
{
    private readonly bool _logs;
    private int _after;
    private ContextHandle? _failed;

    /// <param name="after">Decodes that work first.</param>
    /// <param name="logs">False: only the next decode shows the failure.</param>
    public FailingDevice(LlamaModel model, int after = 0, bool logs = true) =>
        (_after, _logs, model.Weights.BeforeDecode) = (after, logs, Decode);

    public bool IsReplaced => _failed is { IsClosed: true };

    private DecodeResult? Decode(ContextHandle context, Batch batch)
    {
        if (context == _failed)
            return DecodeResult.ComputeFailed;
        if (_failed is not null || _after-- > 0)
            return null;
        _failed = context;
        if (batch.Tokens is not null)
            new Span<int>(batch.Tokens, batch.TokenCount).Fill(7);
        else
            new Span<float>(batch.Embeddings, 32).Fill(7);
        if (_logs)
            fixed (byte* line = "ggml_metal_synchronize: error: command buffer 0 failed with status 5\n"u8)
                LlamaLog.Callback(4, (nint)line, 0);
        return null;
    }
}
