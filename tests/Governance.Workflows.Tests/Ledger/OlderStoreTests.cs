using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Governance.Workflows.Tests.Faults;
using Mesh.Ledger.Leases;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Governance.Workflows.Tests.Ledger;

/// <summary>A store that is older than what its witnesses have signed: said once with its cause, and repaired by the command that the message names.</summary>
[Collection(nameof(FaultCollection))]
[Trait("Suite", "Full")]
public sealed class OlderStoreTests
{
    private const string Cause = "an older backup was restored, or another store is in use";

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_mesh_goes_on_with_an_older_store_where_people_say_so(bool isEmpty)
    {
        using var backup = new TemporaryFolder();
        var sidecar = new EmbeddedProcesses(comesBack: true);
        await using var mesh = await GovernedMesh.StartAsync(sidecar);
        if (!isEmpty)
            sidecar.BackUp(backup.Path);
        using (var lost = await Telling.BeginAsync(mesh))
        {
            await Stories.Promoted.TellAsync(lost);
            await lost.EndAsync(Stories.Promoted.Steps);
        }
        await mesh.WhileStoppedAsync(() => sidecar.PutBack(backup.Path));
        JsonElement quorum = default;
        await mesh.EventuallyAsync(async () => (quorum = JsonElement.Parse(await mesh.Http.GetStringAsync("/governance/status")).GetProperty("quorum")).TryGetProperty("fault", out var fault) && fault.GetString()!.Contains(Cause), () => $"the status names the cause, not {quorum}");
        using (var proof = await mesh.Http.GetAsync($"/ledger/proof/{quorum.GetProperty("size").GetInt64() - 1}"))
            if (isEmpty)
            {
                Assert.Equal(HttpStatusCode.ServiceUnavailable, proof.StatusCode);
                Assert.Contains("mesh ledger recover", await proof.Content.ReadAsStringAsync());
            }
        var (code, said) = Recover(mesh.Data);
        Assert.True(code == 1 && said.Contains("Stop the mesh first"), said);
        Assert.Single(mesh.Lines, line => line.Contains(Cause));
        Assert.DoesNotContain(mesh.Lines, line => line.Contains("did not cosign"));
        await mesh.WhileStoppedAsync(() => (code, said) = Recover(mesh.Data));
        Assert.True(code == 0 && said.Contains("Recovered: governance, router, worker."), said);
        await mesh.EventuallyAsync(() => Task.FromResult(mesh.Routers.All(r => r.Node.Lease == LeaseState.Held && r.Node.Configuration!.Version == 1)), () => "every node holds the lease and runs what the store has");
        using var after = await Telling.BeginAsync(mesh);
        await Stories.Promoted.TellAsync(after);
        await after.EndAsync(Stories.Promoted.Steps);
        await mesh.VerifyAsync();
    }

    private static (int Code, string Said) Recover(string data)
    {
        using var process = Process.Start(new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "mesh.dll"), "ledger", "recover", "--yes", "--data", data]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var error = process.StandardError.ReadToEndAsync();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, output + error.Result);
    }
}
