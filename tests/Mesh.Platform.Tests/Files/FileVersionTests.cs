using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using Mesh.Testing;

namespace Mesh.Platform.Tests.Files;

public sealed class FileVersionTests : IDisposable
{
    private readonly SecretVolume _volume = new();
    private readonly TemporaryFolder _folder = new();

    public void Dispose()
    {
        _volume.Dispose();
        _folder.Dispose();
    }

    [Theory, InlineData("a.gguf"), InlineData("..data/a.gguf")]
    public void A_swapped_folder_changes_the_version_and_the_stamp_of_a_file_of_the_same_size_and_date(string name)
    {
        var path = _volume.PathOf(name);
        _volume.Update(("a.gguf", "one"));
        var (version, stamp) = (FileVersion.Of(path), FileStamp.Of(path));
        Assert.Equal((version, stamp, 3), (FileVersion.Of(path), FileStamp.Of(path), version.Length));

        _volume.Update(("a.gguf", "two"));
        Assert.NotEqual(version, FileVersion.Of(path));
        Assert.NotEqual(stamp.Id, FileStamp.Of(path).Id);
    }

    [Theory, InlineData("a.gguf", "a.gguf"), InlineData("a.gguf", "next"), InlineData("link.gguf", "a.gguf"), InlineData("link.gguf", "next")]
    public async Task A_file_that_is_overwritten_or_replaced_with_the_same_size_and_date_has_another_version_and_stamp(string name, string written)
    {
        var (file, path) = (WriteOld("a.gguf", "one"), Path.Combine(_folder.Path, name));
        File.CreateSymbolicLink(Path.Combine(_folder.Path, "link.gguf"), file);
        var (version, stamp, then) = (FileVersion.Of(path), FileStamp.Of(path), File.GetLastWriteTimeUtc(_folder.Write("clock", "x")));
        // The system's clock for files moves in steps of some milliseconds.
        await Eventually.HoldsAsync(() => File.GetLastWriteTimeUtc(_folder.Write("clock", "x")) > then);
        Assert.Equal(("one", version, stamp), (File.ReadAllText(path), FileVersion.Of(path), FileStamp.Of(path)));

        if (WriteOld(written, "two") is var next && next != file)
            File.Move(next, file, overwrite: true);

        Assert.NotEqual(version.Facts, FileVersion.Of(path).Facts);
        Assert.NotEqual(stamp.Id, FileStamp.Of(path).Id);
    }

    [Fact]
    public void A_folder_that_is_moved_into_place_changes_the_stamp_of_a_file_that_was_dated_at_the_same_moment()
    {
        var (now, next) = (Directory.CreateDirectory(Path.Combine(_folder.Path, "now")), Directory.CreateDirectory(Path.Combine(_folder.Path, "next")));
        string[] files = [_folder.Write("now/a.gguf", "one"), _folder.Write("next/a.gguf", "two")];
        Array.ForEach(files, file => File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch));
        var stamp = FileStamp.Of(files[0]);

        now.Delete(recursive: true);
        next.MoveTo(now.FullName);

        Assert.True(stamp != FileStamp.Of(files[0]) || !OperatingSystem.IsLinux());
    }

    [Fact]
    public void A_missing_file_a_loop_of_links_and_a_path_below_a_file_have_a_version()
    {
        var loop = Path.Combine(_folder.Path, "loop");
        File.CreateSymbolicLink(loop, "loop");
        Assert.All([_volume.PathOf("none"), loop, Path.Combine(_folder.Write("a", "one"), "below")],
            path => Assert.Equal((-1, FileVersion.Of(path)), (FileVersion.Of(path).Length, FileVersion.Of(path))));
    }

    [Fact]
    public void A_certificate_is_renewed_by_files_of_the_same_date()
    {
        Renew();
        var certificate = new ServerCertificate(_volume.PathOf("tls.crt"), null, null, TimeProvider.System);
        var thumbprint = Renew();
        certificate.Refresh();
        Assert.Equal(thumbprint, certificate.Context.TargetCertificate.Thumbprint);

        string Renew()
        {
            var stem = Path.Combine(_folder.Path, "tls");
            var written = TestCertificate.Write(stem);
            _volume.Update(("tls.crt", File.ReadAllText($"{stem}.crt")), ("tls.key", File.ReadAllText($"{stem}.key")));
            return written;
        }
    }

    [Fact]
    public void A_key_that_is_revoked_through_a_link_leaves_the_file_behind_it()
    {
        _volume.Update(("keys", $"ann {ApiKeyFile.HashOf("a")} user\n"));
        Assert.True(new ApiKeyFile(_volume.PathOf("keys")).Revoke("ann"));
        Assert.Empty(new ApiKeyFile(Path.Combine(_volume.Data, "keys")).List());
    }

    private string WriteOld(string name, string text)
    {
        var path = _folder.Write(name, text);
        File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch);
        return path;
    }
}
