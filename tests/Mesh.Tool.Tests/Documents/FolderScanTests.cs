using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Mesh.Testing;
using Mesh.Tool.Documents;

namespace Mesh.Tool.Tests.Documents;

public sealed class FolderScanTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly SyncReport _report = new(new("vs_1", "docs", new(0, 0, 0, 0), new(true, "ann", false, [], 0, 0)));

    [Theory]
    [InlineData(".env", "TOKEN=1", ".env", "hidden")]
    [InlineData(".git/config", "[core]", ".git/", "hidden")]
    [InlineData("web/node_modules/a/README.md", "A", "web/node_modules/", "dependencies")]
    [InlineData("~$plan.docx", "ann", "~$plan.docx", "lock or backup file")]
    [InlineData("film.mp4", "\0\0\0 ftypisom", "film.mp4", "media or binary")]
    [InlineData("logo.svg", "<svg/>", "logo.svg", "media or binary")]
    [InlineData("new.txt", "", "new.txt", "empty")]
    public void What_is_no_document_is_skipped_with_its_reason(string file, string text, string told, string reason)
    {
        Write(file, text);
        Assert.Empty(Scan());
        Assert.Equal([new(told, reason)], _report.Skipped);
    }

    [Fact]
    public void Documents_are_found_in_subfolders_whatever_their_bytes()
    {
        Write("hr/2026/leave.DOCX", "PK\0\0");
        Write("hr/report", "%PDF-1.7\0");
        File.WriteAllText(Path.Combine(_folder.Path, "notes.txt"), "From Notepad", Encoding.Unicode);
        Assert.Equal(["hr/2026/leave.DOCX", "hr/report", "notes.txt"], Scan());
    }

    [Fact]
    public void A_private_key_stays_here_under_any_name_but_a_manual_may_mention_one()
    {
        using var key = ECDsa.Create();
        Write("id_ecdsa", key.ExportECPrivateKeyPem());
        Write("account.json", $$"""{"private_key": "{{key.ExportPkcs8PrivateKeyPem().Replace("\n", @"\n")}}"}""");
        Write("tls.md", "The file begins with\n-----BEGIN PRIVATE KEY-----\nand is secret.");
        Assert.Equal(["tls.md"], Scan());
        Assert.Equal(["private key", "private key"], _report.Skipped.Select(note => note.Reason));
    }

    [Fact]
    public void Each_gitignore_holds_for_its_own_folder()
    {
        Write(".gitignore", "# built\r\n/out/\r\n*.log\r\n!keep.log\r\n\r\nc++/\r\n");
        Write("a/.gitignore", "draft.md");
        foreach (var name in (string[])["out/x.md", "a/out/x.md", "a/x.log", "keep.log", "a/b/draft.md", "draft.md", "c++/x.md", "layout/x.md"])
            Write(name, "Text");
        Assert.Equal(["a/out/x.md", "draft.md", "keep.log", "layout/x.md"], Scan());
    }

    [Fact]
    public void A_folder_whose_gitignore_is_invalid_is_named_and_not_read()
    {
        Write("a/.gitignore", "[unclosed");
        Write("a/x.md", "Text");
        Write("b.md", "Text");
        Assert.Equal(["b.md"], new FolderScan(new(_folder.Path, ""), _report, CancellationToken.None).Read([""]).Files.Keys);
        Assert.Equal("a", Assert.Single(_report.Failed).File);
    }

    [SkippableFact]
    public async Task Links_and_pipes_are_not_opened()
    {
        Skip.If(OperatingSystem.IsWindows(), "Links need a privilege on Windows.");
        using var outside = new TemporaryFolder();
        File.CreateSymbolicLink(Path.Combine(_folder.Path, "out.md"), outside.Write("secret.md", "Secret"));
        File.CreateSymbolicLink(Path.Combine(_folder.Path, "lost.md"), "nowhere");
        Directory.CreateSymbolicLink(Path.Combine(_folder.Path, "circle"), _folder.Path);
        using var pipe = Process.Start("mkfifo", [Path.Combine(_folder.Path, "pipe.txt")]);
        await pipe.WaitForExitAsync();
        Assert.Empty(Scan());
        Assert.Equal(["link", "link", "link", "empty"], _report.Skipped.Select(note => note.Reason));
    }

    public void Dispose() => _folder.Dispose();

    private string[] Scan()
    {
        var scan = new FolderScan(new(_folder.Path, ""), _report, CancellationToken.None).Read([""]);
        Assert.Empty(_report.Failed);
        return [.. scan.Files.Keys.Order(StringComparer.Ordinal)];
    }

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_folder.Path, name))!);
        _folder.Write(name, text);
    }
}
