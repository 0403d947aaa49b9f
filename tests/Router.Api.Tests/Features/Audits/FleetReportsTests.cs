using System.Collections.Concurrent;
using System.Net;
using Mesh.Contracts.Experts;
using Mesh.Features.Apps;
using Mesh.Features.Audits;
using Mesh.Fieldprint.Records;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Mesh.Store.Settings;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Router.Api.Tests.Features.Audits;

public sealed class FleetReportsTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly SigningKey Key = SigningKey.Create("routers");
    private readonly TemporaryFolder _data = new();
    private readonly FakeTimeProvider _time = new();
    private readonly StandIn _governance = new();
    private readonly AuditStore _book;
    private readonly MeshApps _apps;
    private readonly AuditReporter _reporter;

    public FleetReportsTests()
    {
        var fleet = new Fleet("routers", NodeKind.Router, [Key.Verifier.Text], DataFormat.Fleets);
        var node = new FakeNode { Key = Key, Fleet = fleet, Configuration = new() { Mesh = "lab", Version = 1, Fleets = [fleet] } };
        var settings = new ConfigurationBuilder().AddInMemoryCollection([new("Mesh:Data", _data.Path), new("Mesh:Fleet:KeyFile", "routers.key")]).Build();
        var options = Options.Create(new FieldprintOptions());
        _book = new(settings, node, options, _time, NullLogger<AuditStore>.Instance);
        _apps = new(new(_governance, disposeHandler: false));
        _reporter = new(_book, node, _apps, options, Options.Create(new RegistryOptions { OwnWorkers = false }), _time, NullLogger<AuditReporter>.Instance);
    }

    public void Dispose()
    {
        foreach (var part in new IDisposable[] { _reporter, _apps, _book, _governance, _data })
            part.Dispose();
    }

    [Fact]
    public async Task A_replica_draws_with_its_fleets_seed_until_that_may_be_public_and_its_start_leaves_nothing()
    {
        var own = _book.Draw.Commitment;
        await _reporter.StartAsync(default);
        await Signals.UntilAsync(() => _book.HasFleetSeed);
        await _reporter.StopAsync(default);
        Assert.Equal(new AuditDraw(StandIn.Seed.Seed).Commitment, _book.Draw.Commitment);
        _time.Advance(TimeSpan.FromSeconds(StandIn.Seed.Seconds));
        Assert.Equal(own, _book.Draw.Commitment);

        _book.Renew(_time.GetUtcNow());
        Assert.Empty(_governance.Reports);
        Assert.Empty(Directory.GetFileSystemEntries(_data.Path));
    }

    [Fact]
    public async Task A_receipt_is_reported_at_once_in_the_fleets_name_and_learns_its_place_in_the_batch()
    {
        await _reporter.StartAsync(default);
        var told = await _reporter.ReportAsync("a receipt").WaitAsync(Limit);
        await _reporter.StopAsync(default);
        var report = Assert.Single(_governance.Reports);
        Assert.Equal(("routers", 1, true), (report.Act.Router, report.Act.Heads, report.Act.Urgent));
        Assert.Equal(("audits/routers/1", 3, report.Note.ToString()), (told.Entry, told.Batch!.Index, told.Batch.Note));
    }

    [Fact]
    public async Task A_replica_that_stops_reports_what_it_still_has()
    {
        await _reporter.StartAsync(default);
        await Signals.UntilAsync(() => _book.HasFleetSeed);
        var finding = new AuditFinding(ExpertId.Parse("sam"), 1, 10, Breach: false);
        _reporter.Add(finding);
        await _reporter.StopAsync(default);
        Assert.Equal([finding], _governance.Reports.SelectMany(report => report.Act.Findings).Distinct());
    }

    private sealed class StandIn : HttpMessageHandler
    {
        public static readonly FleetSeed Seed = new(new byte[32], 600);

        public ConcurrentQueue<SignedAct<ReplicaAudits>> Reports { get; } = [];

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri!.AbsolutePath == "/governance/audits/seed")
                return new(HttpStatusCode.OK) { Content = JsonContent.Create(Seed) };
            Reports.Enqueue(SignedAct.Parse<ReplicaAudits>(await request.Content!.ReadAsStringAsync(cancellationToken)));
            return new(HttpStatusCode.OK) { Content = JsonContent.Create(new BatchPlace("audits/routers/1", 3, [])) };
        }
    }
}
