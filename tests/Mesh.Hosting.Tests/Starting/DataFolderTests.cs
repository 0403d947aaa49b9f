using System.Runtime.Versioning;
using Mesh.Hosting.Starting;

namespace Mesh.Hosting.Tests.Starting;

public sealed class DataFolderTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-data-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void One_mesh_at_a_time_holds_a_folder()
    {
        var data = Path.Combine(_folder, "new", "data");
        using (DataFolder.Hold(data))
            Assert.Contains("another mesh", Assert.Throws<StartException>(() => DataFolder.Hold(data)).Message);
        DataFolder.Hold(data).Dispose();
    }

    [SkippableFact, UnsupportedOSPlatform("windows")]
    public void It_is_its_owners_alone_and_one_of_before_becomes_so()
    {
        Skip.If(OperatingSystem.IsWindows(), "Windows has access lists.");
        const UnixFileMode All = (UnixFileMode)0b111_111_111, Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        var data = Path.Combine(_folder, "data");
        DataFolder.Hold(data).Dispose();
        Assert.Equal(Owner, File.GetUnixFileMode(data));
        File.SetUnixFileMode(data, All);
        DataFolder.Hold(data).Dispose();
        Assert.Equal(Owner, File.GetUnixFileMode(data));
        // A folder that was there before any mesh belongs to others too.
        File.SetUnixFileMode(_folder, All);
        DataFolder.Hold(_folder).Dispose();
        Assert.Equal(All, File.GetUnixFileMode(_folder));
    }

    [SkippableFact]
    public void A_full_disk_is_named_and_the_folder_stays_free()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "Only Linux has a device that is always full.");
        File.CreateSymbolicLink(Path.Combine(_folder, "space-check"), "/dev/full");
        Assert.Contains("No space left", Assert.Throws<StartException>(() => DataFolder.Hold(_folder)).Message);
        DataFolder.Hold(_folder).Dispose();
    }

    [Fact]
    public void A_file_in_its_place_is_named()
    {
        var file = Path.Combine(_folder, "file");
        File.WriteAllText(file, "");
        Assert.Contains("cannot be used", Assert.Throws<StartException>(() => DataFolder.Hold(file)).Message);
    }
}
