using Mesh.Ensemble.Gating;
using Mesh.Platform.Files;

namespace Router.Api.Features.Governance.Routing;

/// <summary>Gate files.</summary>
internal sealed class GateArtifacts(IConfiguration configuration, IArtifactSource source) : ArtifactCache<GateModel>(configuration, source, "gate", ".json")
{
    protected override GateModel Load(string path) => GateModel.Load(path, TextFile.Read);
}
