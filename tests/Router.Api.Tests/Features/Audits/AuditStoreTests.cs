using Mesh.Contracts.Experts;
using Mesh.Contracts.Texts;
using Mesh.Features.Audits;
using Mesh.Fieldprint.Audits;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Router.Api.Tests.Features.Audits;

public sealed class AuditStoreTests : IDisposable
{
    private static readonly ExpertId Sam = ExpertId.Parse("sam");
    private static readonly PrintComparison[] Honest = [new(0)], False = [.. Enumerable.Range(0, 8).Select(position => new PrintComparison(position, Divergence: 9))];
    private readonly TemporaryFolder _data = new();
    private readonly FakeTimeProvider _time = new();

    private string BookFile => Path.Combine(_data.Path, "nodes", "router-1", "audits.json");

    [Fact]
    public void Passed_audits_are_saved_together_and_a_breach_at_once()
    {
        using var book = Open();
        book.Add(Sam, Honest, PrintLimits.Embedded);
        Assert.Equal(0, Saved(other => other.Of(Sam).Sessions));
        _time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal(1, Saved(other => other.Of(Sam).Sessions));
        book.Add(Sam, False, PrintLimits.Embedded);
        Assert.True(Saved(other => other.IsWrong(Sam)));
        book.Forgive(Sam);
        Assert.False(Saved(other => other.IsWrong(Sam)));
    }

    [Fact]
    public void The_audits_of_ten_thousand_replicas_outlive_a_restart()
    {
        using (var book = Open())
            for (var i = 0; i < 10_000; i++)
                book.Add(ExpertId.Parse($"machine-{i}"), Honest, PrintLimits.Embedded);
        Assert.Equal(10_000, Saved(other => other.Experts.Count));
    }

    [Fact]
    public void A_seed_is_saved_before_the_ledger_hears_of_it()
    {
        using var book = Open();
        Assert.Equal(book.Turn(_time.GetUtcNow()).Draw, Saved(other => other.Draw.Commitment));
    }

    [Fact]
    public void A_damaged_seed_is_set_aside_and_a_breach_stays()
    {
        using (var book = Open())
            book.Add(Sam, False, PrintLimits.Embedded);
        var damaged = File.ReadAllText(BookFile).Replace("\"bytes\":\"", "\"bytes\":\"AAAA");
        File.WriteAllText(BookFile, damaged);
        Assert.True(Saved(other => other.IsWrong(Sam)));
        Assert.True(Saved(other => other.IsWrong(Sam)));
        Assert.Equal(damaged, File.ReadAllText(BookFile + ".damaged"));
    }

    [Fact]
    public void The_file_of_a_newer_release_is_left_alone()
    {
        Saved(book => book.Turn(_time.GetUtcNow()));
        File.WriteAllText(BookFile, """{"version":2}""");
        Assert.Throws<NewerFormatException>(Open);
        Assert.Equal("""{"version":2}""", File.ReadAllText(BookFile));
    }

    [Fact]
    public void A_standing_follows_the_audits_of_its_own_replica()
    {
        using var book = Open();
        book.Add(Sam, Honest, PrintLimits.Embedded);
        var (sam, pat) = (book.StandingOf(new(Sam), isOwn: false), book.StandingOf(new(ExpertId.Parse("pat")), isOwn: false));
        Assert.Equal(0.25f, sam.Proven);
        book.Add(Sam, Honest, PrintLimits.Embedded);
        Assert.Equal((0.5f, 0f), (sam.Proven, pat.Proven));
        book.OnRefused(Sam);
        Assert.Equal(0, sam.Proven);
    }

    [Fact]
    public void With_other_files_a_replica_proves_itself_anew_also_after_a_restart_and_a_breach_stays()
    {
        using (var earlier = Open())
        {
            earlier.Add(Sam, Honest, PrintLimits.Embedded);
            Assert.Null(earlier.Of(Sam).Digest);
        }
        using (var upgraded = Open())
            upgraded.OnDeclared(new(Sam), "one");
        using var book = Open();
        var sam = book.StandingOf(new(Sam), isOwn: false);
        Assert.Equal(0.25f, sam.Proven);
        book.OnDeclared(new(Sam), "two");
        Assert.Equal((0f, 0), (sam.Proven, book.Of(Sam).Sessions));

        book.Add(Sam, Honest, PrintLimits.Embedded);
        book.OnDeclared(new(Sam), "two");
        Assert.Equal(0.25f, sam.Proven);
        book.Add(Sam, False, PrintLimits.Embedded);
        book.OnDeclared(new(Sam), "one");
        Assert.True(book.IsWrong(Sam));
    }

    public void Dispose() => _data.Dispose();

    private T Saved<T>(Func<AuditStore, T> read)
    {
        using var book = Open();
        return read(book);
    }

    private AuditStore Open() => new(
        new ConfigurationBuilder().AddInMemoryCollection([new("Mesh:Data", _data.Path)]).Build(), new FakeNode(), Options.Create(new FieldprintOptions { FirstAudits = 4 }), _time,
        NullLogger<AuditStore>.Instance);
}
