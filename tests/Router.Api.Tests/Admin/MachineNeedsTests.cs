using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Testing.Governance;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Admin;
using Router.Api.Settings;

namespace Router.Api.Tests.Admin;

public sealed class MachineNeedsTests : IExpertDirectory
{
    private readonly List<(ExpertStatus Status, ExpertSpec Spec, ExpertId Expert)> _replicas = [];

    [Fact]
    public void Experts_are_ranked_by_missing_replicas_then_by_load_then_in_their_order()
    {
        Add("idle");
        Add("quiet");
        Add("shared", sessions: 3);
        Add("sam", sessions: 3, of: "shared", path: MachineModel.Of("sam"));
        Add("busy", sessions: 4);
        Add("short");
        Add("short.2", ExpertState.Unloaded, of: "short");
        Assert.Equal(["short", "busy", "shared", "idle", "quiet"], Rank());
    }

    [Fact]
    public void Models_of_machines_and_broken_ones_are_not_offered_but_one_that_lacks_memory_is()
    {
        Add("sam", path: MachineModel.Of("sam"));
        Add("broken", ExpertState.Refused, reason: "It is not a GGUF file.");
        Add("large", ExpertState.Refused, reason: "It needs 9 GiB of memory.");
        Assert.Equal(["large"], Rank());
    }

    IReadOnlyList<ExpertStatus> IExpertDirectory.List() => [.. _replicas.Select(replica => replica.Status)];

    ExpertId IExpertDirectory.ExpertOf(ExpertId name) => _replicas.Single(replica => replica.Spec.Id == name).Expert;

    IReadOnlyList<ExpertId> IExpertDirectory.ReplicasOf(ExpertId name) => [.. _replicas.Where(replica => replica.Expert == name).Select(replica => replica.Spec.Id)];

    ExpertSpec? IExpertDirectory.SpecOf(ExpertId id) => _replicas.Single(replica => replica.Spec.Id == id).Spec;

    string? IExpertDirectory.ModelPathOf(ExpertId id) => _replicas.Single(replica => replica.Spec.Id == id).Spec.ModelPath;

    bool IExpertDirectory.IsOffline(ExpertId id) => false;

    Task<ExpertStatus> IExpertDirectory.RegisterAsync(ExpertSpec spec, CancellationToken cancellationToken) => throw new NotSupportedException();

    Task<bool> IExpertDirectory.RemoveAsync(ExpertId id, CancellationToken cancellationToken) => throw new NotSupportedException();

    Task<bool> IExpertDirectory.SetOfflineAsync(ExpertId id, bool offline, CancellationToken cancellationToken) => throw new NotSupportedException();

    Task IExpertDirectory.GovernAsync(
        IReadOnlyList<ExpertSpec> admitted, IReadOnlyList<ExpertId> removed, CancellationToken cancellationToken, IReadOnlyList<JoinedExpert>? joined) =>
        throw new NotSupportedException();

    private void Add(string name, ExpertState state = ExpertState.Ready, int sessions = 0, string? of = null, string path = "/models/a.gguf", string? reason = null)
    {
        var id = ExpertId.Parse(name);
        _replicas.Add((new() { Id = id, State = state, ActiveSessions = sessions, Reason = reason }, new() { Id = id, ModelPath = path }, ExpertId.Parse(of ?? name)));
    }

    private string[] Rank() =>
        [.. new MachineNeeds(this, new FakeNode(), Options.Create(new RegistryOptions()), new FakeTimeProvider()).Rank()!.Experts.Select(need => need.Spec.Id.Value)];
}
