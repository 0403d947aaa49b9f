using System.Net.Http.Json;
using System.Text.Json;
using Governance.Workflows.Ledger;
using Governance.Workflows.Tests.Faults;
using Governance.Workflows.Tests.Machines;
using Mesh.Contracts.Experts;
using Mesh.Governance;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Governance.Workflows.Tests.Ledger;

public sealed class NodeFormatsTests : IDisposable
{
    private readonly TemporaryFolder _data = new();

    private string Stored => Path.Combine(_data.Path, "governance", "formats.json");

    [Fact]
    public async Task The_refusal_names_old_and_unheard_nodes_and_a_restart_forgets_nobody()
    {
        await using var lab = await MachineLab.MakeAsync(_data.Path);
        foreach (var name in (string[])["new", "old", "silent"])
            await lab.JoinAsync(name);
        using var first = Open(lab);
        first.Record("worker-1", DataFormat.Unreported);
        first.Record("old", DataFormat.Unreported);
        first.Record("new", DataFormat.Current);
        await first.StartAsync(default);
        await Eventually.HoldsAsync(() => File.Exists(Stored));
        await first.StopAsync(default);

        using var formats = Open(lab);
        var now = lab.Ledger.State.Configuration!;
        formats.RequireReadable(now, now.WithAlone(true));
        var refused = Assert.Throws<ActRefusedException>(() => formats.RequireReadable(now, now with { Voted = new() }));
        Assert.Contains(": worker-1, old, silent (away).", refused.Message);

        await lab.RevokeAsync("new");
        await lab.JoinAsync("new");
        Assert.Null(formats.Of("new"));
    }

    [Fact]
    public async Task A_fleet_needs_nodes_that_know_fleets_and_counts_with_its_recorded_format()
    {
        await using var lab = await MachineLab.MakeAsync(_data.Path);
        using var formats = Open(lab);
        var now = lab.Ledger.State.Configuration!;
        formats.Record("worker-1", DataFormat.TypedFields);
        Assert.Contains("format 24. Upgrade and start these first: worker-1.", Refusal(DataFormat.Fleets));
        formats.Record("worker-1", DataFormat.Current);
        formats.RequireReadable(now, With(DataFormat.Fleets));
        Assert.Contains("Upgrade these fleets first: gpus.", Refusal(DataFormat.Fleets - 1));
        Assert.Contains("Governance knows formats up to", Refusal(DataFormat.Current + 1));

        MeshConfiguration With(int format) => now with { Fleets = [new("gpus", NodeKind.Worker, [], format)] };
        string Refusal(int format) => Assert.Throws<ActRefusedException>(() => formats.RequireReadable(now, With(format))).Message;
    }

    [Fact]
    public async Task A_damaged_file_vouches_for_nobody()
    {
        await using var lab = await MachineLab.MakeAsync(_data.Path);
        File.WriteAllText(Stored, "{");
        using var formats = Open(lab);
        Assert.Null(formats.Of("worker-1"));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Typed_fields_turn_on_only_when_every_node_has_reported_their_format()
    {
        await using var mesh = await GovernedMesh.StartAsync(new EmbeddedProcesses(comesBack: true));
        using var people = await Telling.BeginAsync(mesh);
        string[] machines = [.. Enumerable.Range(0, 16).Select(i => $"{i:x64}")];
        var large = new TuneModels([new(ExpertId.Parse("a")) { Machines = machines }, new(ExpertId.Parse("b")) { Machines = machines }]);
        await mesh.EventuallyAsync(async () => await DryRunAsync() is null, () => "all nodes have reported");
        var early = await people.ProposeAsync("ada", large);

        var (ada, now) = (GovernedMesh.People["ada"], DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        var (invitation, request) = MachineLab.Notes(GovernedMesh.Name, ada, "sam", now);
        await PostAsync("machines/invitations", new StringContent(invitation));
        await PostAsync("machines", new StringContent(request));
        Assert.Contains(": sam (away).", await DryRunAsync());
        Assert.Equal(ActCode.UpgradeNeeded, await people.RefusedAsync("ada", large));
        await people.VoteAsync(early, VoteChoice.Approve, "ben", "cleo");
        await people.StatusAsync(early, "failed");

        await PostAsync("machines/revocations", new StringContent(MachineLab.Revocation(GovernedMesh.Name, ada, "sam", now)));
        await people.VoteAsync(await people.ProposeAsync("ada", large), VoteChoice.Approve, "ben", "cleo");
        await Eventually.HoldsAsync(() => mesh.Routers.All(router => router.Node.Configuration!.Tunings.SequenceEqual(large.Models)));
        Assert.Equal((await mesh.ReplayAsync()).Configuration, await people.ConfigurationAsync());
        Assert.Contains("\"path\":\"models.a.machines\"", await mesh.Http.GetStringAsync("/governance/history"));
        Assert.Contains("\"upgrade\":[]", await mesh.Http.GetStringAsync("/governance/machines"));

        async Task<string?> DryRunAsync()
        {
            var body = JsonContent.Create(new { operation = JsonSerializer.SerializeToElement(large, GovernanceJson.Default.Operation) });
            return (await PostAsync("dry-run", body)).TryGetProperty("refused", out var refused) ? refused.GetString() : null;
        }

        async Task<JsonElement> PostAsync(string path, HttpContent body)
        {
            using var answer = await mesh.Http.PostAsync($"/governance/{path}", body);
            return await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        }
    }

    public void Dispose() => _data.Dispose();

    private NodeFormats Open(MachineLab lab) => new(
        lab.Ledger, new ConfigurationBuilder().AddCommandLine([$"Mesh:Data={_data.Path}"]).Build(), lab.Time, NullLogger<NodeFormats>.Instance);
}
