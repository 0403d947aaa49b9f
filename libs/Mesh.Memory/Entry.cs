using Mesh.Memory.Vectors;

namespace Mesh.Memory;

/// <summary>A memory in the index. Its vector is not stored anywhere else, so it outlives neither the memory nor the process.</summary>
internal sealed class Entry(string id, string question, string correction)
{
    private volatile Made? _made;

    public string Id => id;

    public string Question => question;

    public string Correction => correction;

    /// <summary>Null unless the model of this calibration has embedded the question.</summary>
    public Embedding? VectorOf(Calibration model) => _made is { } made && made.Model == model ? made.Vector : null;

    public void SetVector(Calibration model, Embedding vector) => _made = new(model, vector);

    private sealed record Made(Calibration Model, Embedding Vector);
}
