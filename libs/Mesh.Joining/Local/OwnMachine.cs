using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Mesh.Ledger.Signing;
using Mesh.Runner;

namespace Mesh.Joining.Local;

/// <inheritdoc cref="IOwnMachine"/>
/// <param name="folder">The machine's.</param>
internal sealed class OwnMachine(
    string folder, string token, VerifierKey key, MachineModels models, IMeshNode node, ModelRunner runner, LocalRunner local) : IOwnMachine
{
    private readonly LocalNode _node = new(node);

    public IMeshNode Node => _node;

    public string MeshName => node.Genesis!.Mesh;

    public string Key => key.Text;

    public string Folder => folder;

    public string Token => token;

    public ILocalRunner Runner => local;

    public bool MayAnswerAlone => models.Membership.Door is { IsOwn: true } told
        && (node.Configuration?.Version >= told.Version ? AlonePolicy.Allows(node) : told.AllowsAlone);

    public Catalogue Catalogue => models.Catalogue;

    public IReadOnlyList<ExpertSpec> Pulled =>
        [.. models.All.Where(model => model.Origin == ModelOrigin.Own).Select(model => model.Spec).Where(models.Own.Pulled.Contains)];

    public IReadOnlyList<ExpertId> Barred
    {
        get
        {
            var decided = node.Configuration!.Routing.Experts;
            var barred = decided.Quarantined.Concat(decided.Removed).ToHashSet();
            return [.. models.All.Where(model => (model.Replica is { } replica && barred.Contains(replica))
                || (model.Origin == ModelOrigin.Fetched && decided.Removed.Contains(model.Spec.Id))).Select(model => model.Spec.Id)];
        }
    }

    public ExpertId? Embedder => models.All.FirstOrDefault(model => models.NamingOf(model) is { IsDefaultEmbedder: true })?.Spec.Id;

    public Task Changed => models.Changed;

    public bool IsUsedByHome(ExpertId expert) => runner.Find(expert) is { HasRemoteStreams: true };

    public void Keep(IReadOnlyList<ExpertSpec> pulled, IReadOnlyList<ExpertId> removed) => models.Keep(pulled, removed);

    /// <inheritdoc cref="LocalNode.RunAsync"/>
    public void FollowHalts(CancellationToken cancellationToken) => _ = _node.RunAsync(cancellationToken);
}
