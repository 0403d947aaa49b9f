using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Fieldprint.Audits;
using Mesh.Testing;

namespace Router.Api.Tests.Features.Audits;

/// <summary>Machines that bring the mesh's own model are audited one by one, by its trusted replicas.</summary>
[Trait("Suite", "Full")]
public sealed class ReplicaAuditTests
{
    private static readonly ExpertId Code = ExpertId.Parse("code"), Sam = ExpertId.Parse("sam");

    private static FalseLoader Liar() => new(lie: reply => AuditTests.Change(reply, (log, isBest) => isBest ? log - 1 : log));

    [Fact]
    public async Task A_lying_replica_is_taken_out_alone_whatever_build_it_tells()
    {
        await using var mesh = await ReplicatedMesh.StartAsync();
        var read = 0;
        await mesh.JoinAsync("pat", new FalseLoader(lie: _ => Interlocked.Increment(ref read)));
        await mesh.JoinAsync("sam", Liar());
        mesh.OtherBuild = "sam";
        var answer = await mesh.AskAsync("sam");
        await Signals.UntilAsync(() => mesh.Findings.Any(f => f.Breach) && mesh.PeerOf("sam") is null, "sam is reported and offline");
        Assert.Equal([Sam], mesh.Findings.Select(f => f.Expert));
        Assert.Equal((0, false), (read, mesh.HasLoadedCopy));
        await mesh.IsQuarantinedAsync(answer.GetProperty("id").GetString()!);

        await mesh.AskAsync("pat");
        Assert.Equal(AuditVerdict.Honest, (await mesh.AuditsAsync("pat")).Test.Verdict);
        Assert.Equal(mesh.PeerOf("pat")!.Card.Digest, mesh.Book.Of(ExpertId.Parse("pat")).Digest);
        Assert.Equal((0.25f, false), (mesh.PeerOf("pat")!.Standing.Proven, mesh.Directory.IsOffline(Code)));
        Assert.DoesNotContain((await mesh.ReceiptAsync("code")).Machines!, machine => machine.Replica == Sam);
    }

    [Fact]
    public async Task A_breach_that_another_reference_does_not_confirm_is_not_held_against_the_replica()
    {
        var read = 0;
        await using var mesh = await ReplicatedMesh.StartAsync(Liar());
        await mesh.JoinAsync("pi", new FalseLoader(lie: _ => Interlocked.Increment(ref read)), isOwn: true);
        await mesh.JoinAsync("sam");
        await mesh.AskAsync("sam");
        var audits = await mesh.AuditsAsync("sam");
        Assert.Equal((AuditVerdict.Honest, 1, false), (audits.Test.Verdict, audits.Passed, mesh.Directory.IsOffline(Sam)));
        Assert.NotEqual(0, read);
    }

    [Fact]
    public async Task A_worker_that_is_not_trusted_never_confirms_its_own_accusation()
    {
        await using var mesh = await ReplicatedMesh.StartAsync(Liar(), "--Mesh:OwnWorkers=false");
        await mesh.JoinAsync("sam");
        await mesh.AskAsync("sam");
        await Signals.UntilAsync(() => mesh.Log.Any(line => line.Contains("no other worker can confirm it", StringComparison.Ordinal)), "no other worker is found");
        Assert.Equal((0, false), (mesh.Book.Of(Sam).Sessions, mesh.Directory.IsOffline(Sam)));

        await mesh.AddWorkerAsync();
        await mesh.AskAsync("sam");
        Assert.Equal((AuditVerdict.Honest, true), ((await mesh.AuditsAsync("sam")).Test.Verdict, mesh.HasLoadedCopy));
    }

    [Fact]
    public async Task Until_the_second_reading_is_made_there_is_no_breach_and_every_session_is_audited()
    {
        var (fails, lies, failed) = (true, true, 0);
        await using var mesh = await ReplicatedMesh.StartAsync(null, "--Mesh:Fieldprint:FirstAudits=1", "--Mesh:Fieldprint:AuditShare=0");
        await mesh.JoinAsync("pi", new FalseLoader(lie: reply =>
        {
            if (fails && Interlocked.Increment(ref failed) > 0)
                reply.Reset(reply.Session, reply.Turn, StepStatus.Failed);
        }), isOwn: true);
        await mesh.JoinAsync("sam", new FalseLoader(lie: reply => AuditTests.Change(reply, (log, isBest) => isBest && lies ? log - 1 : log)));
        await mesh.AskAsync("sam");
        await Signals.UntilAsync(() => Volatile.Read(ref failed) > 0, "the second reference has failed");
        // As if its first audit were behind it.
        mesh.Book.Add(Sam, [], PrintLimits.Embedded);
        Assert.Equal((1.0, false, false), (mesh.Book.ShareOf(Sam), mesh.Book.IsWrong(Sam), mesh.Directory.IsOffline(Sam)));

        (fails, lies) = (false, false);
        await mesh.AskAsync("sam");
        await mesh.Directory.UntilAsync(() => mesh.Directory.IsOffline(Sam), "sam is offline for the earlier session");
    }

    [Fact]
    public async Task A_reference_that_is_audited_itself_is_not_audited_for_what_it_reads()
    {
        await using var mesh = await ReplicatedMesh.StartAsync(null, "--Mesh:OwnWorkers=false");
        await mesh.JoinAsync("pi", isOwn: true);
        await mesh.JoinAsync("sam");
        for (var sessions = 1; sessions <= 3; sessions++)
        {
            await mesh.AskAsync("sam");
            await mesh.AuditsAsync("sam", sessions);
        }
        Assert.Equal(0, mesh.Book.Of(Code).Sessions);
    }

    [Fact]
    public async Task A_copy_is_loaded_only_where_no_trusted_replica_is_ready()
    {
        await using var mesh = await ReplicatedMesh.StartAsync();
        await mesh.JoinAsync("pat");
        await mesh.JoinAsync("sam");
        await mesh.Directory.SetOfflineAsync(Code, offline: true, default);
        await mesh.AskAsync("sam");
        Assert.Equal(AuditVerdict.Honest, (await mesh.AuditsAsync("sam")).Test.Verdict);
        Assert.True(mesh.HasLoadedCopy);
    }

    [Fact]
    public async Task Untrusted_machines_do_not_audit_each_other()
    {
        await using var mesh = await ReplicatedMesh.StartAsync();
        await mesh.JoinAsync("pat", model: "unix");
        await mesh.JoinAsync("sam", model: "unix");
        await mesh.JoinAsync("kim");
        await mesh.AskAsync("sam");
        await mesh.AskAsync("kim");
        await mesh.AuditsAsync("kim");
        Assert.Equal((0, false), (mesh.Book.Of(Sam).Sessions, mesh.HasLoadedCopy));
    }

    /// <summary>Log-probabilities that are 1 % off lie outside the file's limits and within the built-in ones.</summary>
    [Theory, InlineData(null, 0.99f, AuditVerdict.Breach), InlineData("sam", 0.99f, AuditVerdict.Honest), InlineData("sam", 0.8f, AuditVerdict.Breach)]
    public async Task A_claim_to_another_build_buys_the_built_in_limits_at_most(string? otherBuild, float factor, AuditVerdict verdict)
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Path, "limits.json");
        new PrintLimits(1e-5, 0.005, 0.1, 0.1) { CoversGpus = true }.Save(file);
        await using var mesh = await ReplicatedMesh.StartAsync(null, $"--Mesh:Fieldprint:LimitsFile={file}");
        await mesh.JoinAsync("sam", new FalseLoader(lie: reply => AuditTests.Change(reply, (log, _) => log * factor)));
        mesh.OtherBuild = otherBuild;
        await mesh.AskAsync("sam");
        Assert.Equal(verdict, (await mesh.AuditsAsync("sam")).Test.Verdict);
    }
}
