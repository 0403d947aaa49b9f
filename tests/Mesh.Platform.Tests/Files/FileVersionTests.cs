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

    [Fact]
    public async Task A_file_that_is_overwritten_and_gets_its_date_back_has_another_version_on_Linux()
    {
        var path = _folder.Write("a", "one");
        var first = FileVersion.Of(path);
        // The system's clock for files moves in steps of some milliseconds.
        await Eventually.HoldsAsync(() => File.GetLastWriteTimeUtc(_folder.Write("clock", "x")) > first.Modified);
        File.SetLastWriteTimeUtc(_folder.Write("a", "two"), first.Modified);
        Assert.True(first != FileVersion.Of(path) || !OperatingSystem.IsLinux());
    }

    [Fact]
    public async Task A_model_keeps_its_stamp_when_only_its_permissions_change()
    {
        var path = _folder.Write("a.gguf", "one");
        var stamp = FileStamp.Of(path);
        await Eventually.HoldsAsync(() => File.GetLastWriteTimeUtc(_folder.Write("clock", "x")) > stamp.Modified);
        File.SetAttributes(path, FileAttributes.ReadOnly);
        File.SetAttributes(path, FileAttributes.Normal);
        Assert.Equal(stamp, FileStamp.Of(path));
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
}
