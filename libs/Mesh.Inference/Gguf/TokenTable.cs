namespace Mesh.Inference.Gguf;

/// <summary>The token embeddings of a first stage. They stay on disk.</summary>
internal sealed class TokenTable : IDisposable
{
    public static TokenTable Open(GgufFile stage) => throw new NotImplementedException();

    /// <summary>Writes what the first layer gets for a token. It allocates nothing. For one thread.</summary>
    public void Read(int token, Span<float> row) => throw new NotImplementedException();

    public void Dispose() => throw new NotImplementedException();
}
