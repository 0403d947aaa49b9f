using System.Text;
using Mesh.Governance.Http.Nodes;
using Mesh.Testing;

namespace Mesh.Governance.Http.Tests.Nodes;

public sealed class NodeFilesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_key_is_made_once_for_its_owner_alone()
    {
        string key;
        using (var files = Open())
            key = files.Key.Verifier.Text;
        using (var files = Open())
            Assert.Equal(key, files.Key.Verifier.Text);
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path.Combine(_folder.Path, "node.key")));
        // People remove the key of a witness that lost its memory; the new one has signed nothing.
        File.WriteAllText(Path.Combine(_folder.Path, "witness.json"), "torn");
        File.Delete(Path.Combine(_folder.Path, "node.key"));
        using var anew = Open();
        Assert.NotEqual(key, anew.Key.Verifier.Text);
        Assert.Empty(anew.Witness.Read());
    }

    [Fact]
    public void A_crash_while_the_key_was_made_leaves_no_half()
    {
        _folder.Write("node.key.new", "PRIVATE+KEY+n");
        using var files = Open();
        Assert.Empty(files.Witness.Read());
    }

    [Fact]
    public void Two_processes_are_not_one_node()
    {
        using var files = Open();
        Assert.Throws<IOException>(() => Open());
    }

    [SkippableFact]
    public async Task Two_machines_on_an_SMB_share_are_not_one_node()
    {
        var fault = await SmbShare.WhileLockedElsewhereAsync(() => Record.Exception(() => Open().Dispose()));
        Assert.Contains("already running as the node 'node-1'", Assert.IsType<IOException>(fault).Message);
    }

    [Fact]
    public void The_clock_goes_on_above_all_that_it_gave()
    {
        long last;
        using (var files = Open())
            last = files.Lamport.Tick();
        using (var files = Open())
            Assert.True(files.Lamport.Tick() > last);
        _folder.Write("lamport", "x");
        Assert.Throws<InvalidDataException>(() => Open());
    }

    [Theory]
    [InlineData("100000\n", "utf-8")]
    [InlineData("\uFEFF 100000 \r\n", "utf-8")]
    [InlineData("\uFEFF100000\r\n", "utf-16")]
    public void The_number_of_the_clock_is_read_as_people_save_it(string text, string encoding)
    {
        File.WriteAllBytes(Path.Combine(_folder.Path, "lamport"), Encoding.GetEncoding(encoding).GetBytes(text));
        using var files = Open();
        Assert.True(files.Lamport.Tick() > 100_000);
    }

    [Theory]
    [InlineData("\n", "it is empty")]
    [InlineData("100,000", "characters other than digits")]
    [InlineData("9007199254740992", "too large")]
    public void A_wrong_number_of_the_clock_is_refused_with_cause_and_limit(string text, string cause)
    {
        _folder.Write("lamport", text);
        Assert.Matches($"{cause}.*at most 9007199254740991", Assert.Throws<InvalidDataException>(() => Open()).Message);
    }

    [Fact]
    public void Files_that_were_put_back_in_another_encoding_are_read()
    {
        Open().Dispose();
        foreach (var path in new[] { "witness.json", "node.key" }.Select(name => Path.Combine(_folder.Path, name)))
            File.WriteAllText(path, File.ReadAllText(path).ReplaceLineEndings("\r\n"), Encoding.Unicode);
        using var files = Open();
        Assert.Empty(files.Witness.Read());
    }

    [Theory]
    [InlineData("..")]
    [InlineData("a/b")]
    [InlineData("a b")]
    [InlineData("a+b")]
    [InlineData("")]
    public void A_name_that_is_no_name_is_refused(string name) => Assert.Throws<InvalidDataException>(() => new NodeFiles(_folder.Path, name));

    private NodeFiles Open() => new(_folder.Path, "node-1");
}
