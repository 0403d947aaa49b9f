namespace Mesh.Inference.Native;

/// <summary>Takes the hidden states behind a stage's last layer out of a decode. Every entry of the batch must be an output. For one thread.</summary>
internal sealed class HiddenTap : IDisposable
{
    /// <param name="layers">Of the stage.</param>
    public HiddenTap(string architecture, int layers, int width, int batchTokens) => throw new NotImplementedException();

    /// <summary>For each context whose decodes it shall see.</summary>
    public ContextParams Attach(ContextParams parameters) => throw new NotImplementedException();

    /// <summary>Before each decode.</summary>
    public void Begin() => throw new NotImplementedException();

    /// <summary>Of a batch entry; valid until the next decode.</summary>
    /// <exception cref="InvalidOperationException">The decode did not have the expected tensors.</exception>
    public ReadOnlySpan<float> Row(ContextHandle context, int batchIndex) => throw new NotImplementedException();

    public void Dispose() => throw new NotImplementedException();
}
