using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Governance.Workflows.Status;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Machines;
using Mesh.Governance.Members;
using Mesh.Governance.State;
using Mesh.Ledger.Entries;
using Mesh.Testing;

namespace Governance.Workflows.Tests.Machines;

public sealed class ManyMachinesTests : IDisposable
{
    private readonly TemporaryFolder _data = new();

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task A_join_and_a_revocation_cost_the_same_bytes_at_1000_machines_as_at_10()
    {
        await using var lab = await MachineLab.MakeAsync(_data.Path);
        var few = await CostAsync(0, 10, "new-1");
        var many = await CostAsync(10, 1000, "new-2");
        // Numbers get longer, and the file has a hash for each bit of the ledger's size.
        Assert.InRange(many.Ledger - few.Ledger, 0, 16);
        Assert.InRange(many.Wire - few.Wire, 0, 48);
        Assert.InRange(many.File, 1, few.File + 2 * 11 * 44);
        Assert.Equal(1, lab.Ledger.State.Configuration!.Version);
        lab.RestartNode();
        Assert.Equal(1000, lab.Known.Length);
        Assert.Equal(lab.Ledger.State.Configuration, lab.Node.Configuration);

        async Task<(long Ledger, long Wire, long File)> CostAsync(int from, int to, string name)
        {
            await Task.WhenAll(Enumerable.Range(from, to - from).Select(i => lab.JoinAsync($"m{i}")));
            await lab.DeliverAsync();
            var (size, file) = (lab.Ledger.Log.Size, new FileInfo(lab.Journal).Length);
            await lab.JoinAsync(name);
            var wire = await lab.DeliverAsync();
            Assert.Equal(name, lab.Known[^1]);
            await lab.RevokeAsync(name);
            wire += await lab.DeliverAsync();
            return ((await lab.Ledger.Log.ReadEntriesAsync(size, 3, default)).Sum(entry => entry.Length), wire, new FileInfo(lab.Journal).Length - file);
        }
    }

    [Fact]
    public async Task A_revocation_can_be_neither_left_out_nor_undone_by_older_entries()
    {
        await using var lab = await MachineLab.MakeAsync(_data.Path);
        await lab.JoinAsync("sam");
        LedgerPage old = null!;
        await lab.DeliverAsync(page => old = page);
        await lab.RevokeAsync("sam");
        await lab.JoinAsync("kim");
        var entries = await lab.Ledger.Log.ReadEntriesAsync(3, 3, default);
        Assert.Equal("unproven", Refused(new(3, [.. entries.Skip(1)], [], lab.Head.ToString())));
        Assert.Equal("not_committed", Refused(new(3, entries, [], lab.Ledger.Log.SignHead().ToString())));
        Assert.False(lab.Node.Read(new(4, [.. entries.Skip(1)], [], lab.Head.ToString())));
        Assert.Equal(["sam"], lab.Known);

        lab.Time.Advance(TimeSpan.FromMinutes(1));
        lab.Node.Hear(lab.Head);
        Assert.Contains(lab.Warnings, warning => warning.Contains("only 3 of 6 committed entries", StringComparison.Ordinal));

        await lab.DeliverAsync();
        lab.RestartNode();
        Assert.False(lab.Node.Read(old));
        Assert.Equal(["kim"], lab.Known);

        string Refused(LedgerPage page) => Assert.Throws<NodeRefusedException>(() => lab.Node.Read(page)).Code;
    }

    [Fact]
    public async Task A_node_that_catches_up_never_accepts_a_machine_that_is_revoked_by_now()
    {
        await using var lab = await MachineLab.MakeAsync(_data.Path);
        await Task.WhenAll(Enumerable.Range(0, 130).Select(i => lab.JoinAsync($"m{i}")));
        await lab.RevokeAsync("m0");
        var known = new List<int>();
        await lab.DeliverAsync(_ =>
        {
            lab.RestartNode();
            known.Add(lab.Known.Length);
        });
        Assert.Equal([0, 129], known);
    }

    [Fact]
    public async Task A_torn_line_is_dropped_and_a_damaged_file_is_made_anew()
    {
        await using var lab = await MachineLab.MakeAsync(_data.Path);
        await lab.JoinAsync("sam");
        await lab.DeliverAsync();
        lab.RestartNode(() => File.AppendAllText(lab.Journal, "{\"size\":"));
        await lab.JoinAsync("kim");
        await lab.DeliverAsync();
        lab.RestartNode();
        Assert.Equal(["sam", "kim"], lab.Known);

        lab.RestartNode(() => File.AppendAllText(lab.Journal, "oops\n"));
        Assert.Empty(lab.Known);
        await lab.DeliverAsync();
        lab.RestartNode();
        Assert.Equal(["sam", "kim"], lab.Known);
    }

    [Fact]
    public async Task Catching_up_gives_way_to_news_after_each_page_and_revocations_count_at_once()
    {
        await using var lab = await MachineLab.MakeAsync(_data.Path);
        await lab.JoinAsync("sam");
        await lab.DeliverAsync();
        await lab.RevokeAsync("sam");
        await Task.WhenAll(Enumerable.Range(0, 130).Select(i => lab.JoinAsync($"m{i}")));
        await lab.DeliverAsync(hasNews: true);
        Assert.Equal(3 + LedgerPage.MostEntries, lab.Node.Status().Entries);
        Assert.Empty(lab.Known);
        await lab.DeliverAsync(hasNews: true);
        Assert.Equal(130, lab.Known.Length);
    }

    [Fact]
    public async Task A_revocation_applies_while_the_file_cannot_be_written_and_is_written_later()
    {
        await using var lab = await MachineLab.MakeAsync(_data.Path);
        await lab.JoinAsync("sam");
        await lab.JoinAsync("kim");
        await lab.DeliverAsync();
        File.Delete(lab.Journal);
        Directory.CreateDirectory(lab.Journal);
        await lab.RevokeAsync("sam");
        await lab.DeliverAsync();
        Assert.Equal(["kim"], lab.Known);
        HearAgain();
        Assert.Single(lab.Warnings, warning => warning.StartsWith("Cannot write", StringComparison.Ordinal));

        Directory.Delete(lab.Journal);
        HearAgain();
        lab.RestartNode();
        Assert.Equal(["kim"], lab.Known);

        void HearAgain()
        {
            lab.Time.Advance(TimeSpan.FromSeconds(1));
            lab.Node.Hear(lab.Head);
        }
    }

    [Fact]
    public async Task The_status_counts_the_entries_that_a_node_has_not_read()
    {
        await using var lab = await MachineLab.MakeAsync(_data.Path);
        await lab.DeliverAsync();
        await lab.JoinAsync("sam");
        var (node, status) = (lab.Ledger.State.Configuration!.Nodes[0], lab.Node.Status());
        Assert.Equal(2, NodeView.Of(node, status, 3).UnreadEntries);
        Assert.Equal(3, NodeView.Of(node, status with { Entries = null }, 3).UnreadEntries);
    }

    [Fact]
    public async Task A_gateway_can_tell_joins_from_revocations_without_a_scan()
    {
        await using var lab = await MachineLab.MakeAsync(_data.Path);
        var (one, two) = (await JoinAsync("sam"), await JoinAsync("kim"));
        await lab.RevokeAsync("kim");
        var other = await JoinAsync("lee");
        Assert.Equal([true, false, false, false], [two.Extends(one), one.Extends(two), other.Extends(two), other.Extends(one)]);

        async Task<MachineRoster> JoinAsync(string name)
        {
            await lab.JoinAsync(name);
            await lab.DeliverAsync();
            return Assert.IsType<MachineRoster>(lab.Node.Configuration!.Machines);
        }
    }

    /// <summary>The archive is a data folder that commit 9830ebfe wrote.</summary>
    [Fact]
    public async Task Machines_join_and_are_revoked_in_a_ledger_of_format_3()
    {
        await using (var archive = new GZipStream(File.OpenRead(Path.Combine(AppContext.BaseDirectory, "Machines", "format-3.tar.gz")), CompressionMode.Decompress))
            await TarFile.ExtractToDirectoryAsync(archive, _data.Path, overwriteFiles: false);
        LedgerEntry[] entries = [.. File.ReadLines(Path.Combine(_data.Path, "answers", "ledger-entries")).Select(line => LedgerEntry.Parse(Encoding.UTF8.GetBytes(line)))];
        await using var lab = await MachineLab.OpenAsync(Path.Combine(_data.Path, "mesh"), entries);
        Assert.Equal(["sam"], lab.Known);
        Assert.Equal(lab.Ledger.State.Configuration, lab.Node.Configuration);

        await lab.JoinAsync("kim");
        await lab.DeliverAsync();
        Assert.Equal(["sam", "kim"], lab.Known);
        Assert.Equal(lab.Ledger.State.Configuration, lab.Node.Configuration);

        await lab.RevokeAsync("sam");
        await lab.Office.JoinAsync(entries.Single(e => e.Id.StartsWith(EntryIds.Machine(""), StringComparison.Ordinal)).Body.GetProperty("machine").GetString()!, default);
        await lab.DeliverAsync();
        lab.RestartNode();   // its configuration.json still lists sam
        Assert.Equal(["kim"], lab.Known);
        await using var again = await lab.ReadLedgerAsync();
        Assert.Equal(again.State.State.Configuration, lab.Node.Configuration);

        lab.RestartNode(() => File.Delete(lab.Journal));
        Assert.Empty(lab.Known);
        await lab.DeliverAsync();
        Assert.Equal(["kim"], lab.Known);
    }
}
