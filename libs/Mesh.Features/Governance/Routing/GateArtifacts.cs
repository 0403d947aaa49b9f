using Mesh.Ensemble.Gating;
using Mesh.Platform.Files;

namespace Mesh.Features.Governance.Routing;

/// <summary>Gate files.</summary>
public sealed class GateArtifacts(IConfiguration configuration, IArtifactSource source) : ArtifactCache<GateModel>(configuration, source, "gate", ".json")
{
    protected override GateModel Load(string path) => GateModel.Load(path, TextFile.Read);
}
