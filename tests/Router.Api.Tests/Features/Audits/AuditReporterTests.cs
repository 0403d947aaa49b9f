using System.Net;
using Mesh.Features.Apps;
using Mesh.Features.Audits;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.State;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Signing;
using Mesh.Store.Settings;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Router.Api.Tests.Features.Audits;

/// <summary>A router that is started again and again, and governance's real rules.</summary>
public sealed class AuditReporterTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1), MoreThanADay = TimeSpan.FromHours(25);
    private readonly TemporaryFolder _data = new();
    private readonly FakeTimeProvider _time = new();
    private readonly SigningKey _key = SigningKey.Create("router-1");
    private readonly Ledger _ledger;

    public AuditReporterTests() => _ledger = new(_key, _time);

    private string BookFile => Path.Combine(_data.Path, "nodes", "router-1", "audits.json");

    private RouterSeeds Seeds => _ledger.State.Seeds["router-1"];

    public void Dispose()
    {
        _ledger.Dispose();
        _key.Dispose();
        _data.Dispose();
    }

    [Theory]
    [InlineData(null), InlineData(""), InlineData("null"), InlineData("\0\0\0"), InlineData("""{"version":1,"seed":{"by""")]
    [InlineData("""{"version":1,"seed":null,"experts":{}}""")]
    public async Task A_lost_seed_is_recorded_once_and_later_seeds_are_revealed(string? left)
    {
        await RunAsync();
        if (left is null)
            File.Delete(BookFile);
        else
            await File.WriteAllTextAsync(BookFile, left);
        var renewed = await RunAsync();
        Assert.Equal(renewed, await RunAsync());
        _time.Advance(MoreThanADay);
        Assert.NotEqual(renewed, await RunAsync());
        Assert.Equal([SeedEvent.Lost, SeedEvent.Revealed, SeedEvent.Next], _ledger.Reports.Select(SeedReport.In).OfType<SeedReport>().Select(report => report.Event));
        Assert.Equal(1, Seeds.Lost);
        // The ledger accepts no other draw.
        Assert.Single(_ledger.Reports.DistinctBy(report => (report.Draw, report.Seed)));
    }

    [Fact]
    public async Task A_seed_from_a_backup_is_public_and_is_not_used_again()
    {
        var first = await RunAsync();
        var backup = await File.ReadAllBytesAsync(BookFile);
        _time.Advance(MoreThanADay);
        await RunAsync();
        Assert.Equal((0, true), (Seeds.Lost, _ledger.Reports[^1].Seed is not null));
        await File.WriteAllBytesAsync(BookFile, backup);
        Assert.NotEqual(first, await RunAsync());
        Assert.Equal(1, Seeds.Lost);
    }

    [Fact]
    public async Task A_crash_after_the_ledger_took_the_next_seed_loses_nothing()
    {
        await RunAsync();
        _time.Advance(MoreThanADay);
        var atTheCrash = Array.Empty<byte>();
        _ledger.OnReport = () => atTheCrash = File.ReadAllBytes(BookFile);
        var next = await RunAsync();
        await File.WriteAllBytesAsync(BookFile, atTheCrash);
        Assert.Equal((next, 0), (await RunAsync(), Seeds.Lost));
    }

    /// <summary>One life of the router, in which a note reaches the ledger.</summary>
    /// <returns>The commitment to the seed that it ends with.</returns>
    private async Task<string> RunAsync()
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        var (node, options) = (new FakeNode { Key = _key, Configuration = _ledger.State.Configuration }, Options.Create(new FieldprintOptions()));
        var settings = new ConfigurationBuilder().AddInMemoryCollection([new("Mesh:Data", _data.Path)]).Build();
        using var book = new AuditStore(settings, node, options, _time, NullLogger<AuditStore>.Instance);
        using var apps = new MeshApps(new(_ledger, disposeHandler: false));
        using var reporter = new AuditReporter(book, node, apps, options, Options.Create(new RegistryOptions()), _time, NullLogger<AuditReporter>.Instance);
        var told = reporter.ReportAsync("a receipt");
        await reporter.StartAsync(default);
        await await Task.WhenAny(told, reporter.ExecuteTask!).WaitAsync(Limit);
        await reporter.StopAsync(default);
        Assert.Equal(Seeds.Commitment, book.Draw.Commitment);
        return book.Draw.Commitment;
    }

    /// <summary>A report that the rules refuse ends the reporter, and so fails the test.</summary>
    private sealed class Ledger : HttpMessageHandler
    {
        private readonly TimeProvider _time;

        public Ledger(SigningKey router, TimeProvider time)
        {
            _time = time;
            using SigningKey log = SigningKey.Create("mesh/lab"), ada = SigningKey.Create("ada");
            MeshNode node = new(router.Name, router.Verifier.As(KeyKind.Cosignature).Text, NodeKind.Router);
            Append(Drafts.Genesis(new MeshConfiguration { Mesh = "lab", Version = 1, Members = [new("ada", ada.Verifier.Text, [Role.Admin])], Nodes = [node] }, log.Verifier.Text));
        }

        public GovernanceState State { get; private set; } = GovernanceState.Empty;

        public List<AuditReport> Reports { get; } = [];

        public Action? OnReport { get; set; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.Method == HttpMethod.Get)
                return new(HttpStatusCode.OK) { Content = JsonContent.Create(new SeedList([.. State.Seeds.Values]), SeedListJson.Default.SeedList) };
            var report = SignedAct.Parse<AuditReport>(await request.Content!.ReadAsStringAsync(cancellationToken));
            Append(Drafts.Audits(report));
            Reports.Add(report.Act);
            OnReport?.Invoke();
            return new(HttpStatusCode.OK);
        }

        private void Append(EntryDraft draft) =>
            State = State.Reduce(LedgerEntry.Create(draft.Type, State.Size + 1, "governance", _time.GetUtcNow().ToUnixTimeMilliseconds(), draft.Id, draft.Body));
    }
}
