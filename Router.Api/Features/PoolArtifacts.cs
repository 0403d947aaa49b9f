using Mesh.Learning.Pooling;

namespace Router.Api.Features;

/// <summary>The members' pools. Every contribution in one is checked again when it is read.</summary>
internal sealed class PoolArtifacts(IConfiguration configuration, IArtifactSource source) : ArtifactCache<Pool>(configuration, source, "pool", ".bin")
{
    protected override Pool Load(string path) => PoolFormat.Read(File.ReadAllBytes(path));
}
