using Mesh.Learning.Pooling;
using Router.Api.Governance.Routing;

namespace Router.Api.Learning.Sharing;

/// <summary>The members' pools. Every contribution in one is checked again when it is read.</summary>
internal sealed class PoolArtifacts(IConfiguration configuration, IArtifactSource source) : ArtifactCache<Pool>(configuration, source, "pool", ".bin")
{
    protected override Pool Load(string path) => PoolFormat.Read(File.ReadAllBytes(path));
}
