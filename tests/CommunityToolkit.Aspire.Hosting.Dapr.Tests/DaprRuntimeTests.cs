using CommunityToolkit.Aspire.Hosting.Dapr.Trial;
using Microsoft.Extensions.Configuration;

namespace CommunityToolkit.Aspire.Hosting.Dapr.Tests;

public sealed class DaprRuntimeTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-dapr-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Embedded_can_be_forced_where_daprd_is_found()
    {
        Install("daprd", "placement", "scheduler");
        Assert.Null(Find(("DAPRD", _folder), ("Mesh:Sidecar", "embedded")).Folder);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void DAPRD_names_the_program_or_its_folder(bool program)
    {
        Install("daprd", "placement", "scheduler");
        Assert.Equal(_folder, Find(("DAPRD", program ? Path.Combine(_folder, "daprd") : _folder)).Folder);
    }

    [Fact]
    public void A_forced_daprd_that_is_absent_is_an_error_that_says_where_was_looked()
    {
        var fault = Assert.Throws<UnusableDaprException>(() => Find(("DAPRD", _folder), ("Mesh:Sidecar", "daprd")));
        Assert.Contains(_folder, fault.Message);
    }

    [Fact]
    public void What_a_plain_dapr_init_installs_is_not_enough_and_one_line_says_so()
    {
        Install("daprd");
        var runtime = Find(("DAPRD", _folder));
        Assert.Null(runtime.Folder);
        Assert.Contains("it lacks placement and scheduler, which 'dapr init' installs only with --slim", runtime.Notice);
    }

    [Fact]
    public void Anything_else_is_refused_by_name() =>
        Assert.Contains("Mesh__Sidecar", Assert.Throws<UnusableDaprException>(() => Find(("Mesh:Sidecar", "kubernetes"))).Message);

    private void Install(params string[] names)
    {
        foreach (var name in names)
            File.WriteAllText(Path.Combine(_folder, OperatingSystem.IsWindows() ? name + ".exe" : name), "");
    }

    private DaprRuntime Find(params (string Key, string Value)[] settings) =>
        DaprRuntime.Find(new ConfigurationBuilder().AddInMemoryCollection(settings.ToDictionary(s => s.Key, s => (string?)s.Value)).Build(), chosen: null, usual: []);
}
