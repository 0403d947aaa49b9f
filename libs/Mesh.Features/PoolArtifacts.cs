using Mesh.Learning.Pooling;

namespace Mesh.Features;

/// <summary>The members' pools. Every contribution in one is checked again when it is read.</summary>
public sealed class PoolArtifacts(IConfiguration configuration, IArtifactSource source) : ArtifactCache<Pool>(configuration, source, "pool", ".bin")
{
    protected override Pool Load(string path) => PoolFormat.Read(File.ReadAllBytes(path));
}
