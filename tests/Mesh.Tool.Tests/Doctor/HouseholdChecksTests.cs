using System.Net;
using Mesh.Doctor;
using Mesh.Hosting.Serve.Phones;
using Mesh.Hosting.Starting;
using Mesh.Platform.Keys;
using Mesh.Platform.Paths;
using Mesh.Testing;
using Microsoft.Extensions.Configuration;

namespace Mesh.Tool.Tests.Doctor;

public sealed class HouseholdChecksTests : IDisposable
{
    private readonly TemporaryFolder _data = new();

    public void Dispose() => _data.Dispose();

    [Fact]
    public void Phones_are_locked_out_from_a_start_without_host_until_their_last_key_is_revoked()
    {
        var keys = Path.Combine(_data.Path, "api-keys");
        Assert.Empty(HouseholdChecks.Phones(Settings(), _data.Path));
        SignInLink.Publish(new([IPAddress.Any], 9000, keys, null), ["192.0.2.1"], _data.Path, Settings(), _ => []);
        LastStart.Write(_data.Path, Settings("--Mesh:Host=0.0.0.0"));
        Assert.Empty(HouseholdChecks.Phones(Settings(), _data.Path));

        LastStart.Write(_data.Path, Settings());
        Assert.Contains("`mesh serve --host 192.0.2.1 --port 9000`", Assert.Single(HouseholdChecks.Phones(Settings(), _data.Path)).Remedy);
        Assert.Null(LockedOut.Find(_data.Path, Settings("--Mesh:Host=localhost")));
        new ApiKeyFile(keys).Revoke("phone");
        Assert.Empty(HouseholdChecks.Phones(Settings(), _data.Path));
    }

    [Fact]
    public void Why_a_machine_is_alone_counts_only_while_it_runs()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_data.Path, "joined")).FullName;
        File.WriteAllText(Path.Combine(folder, "why-alone"), "desk:8443 does not answer.");
        Assert.Empty(HouseholdChecks.Home(_data.Path));
        using var door = DoorAddress.Publish(folder, "http://127.0.0.1:8080");
        Assert.EndsWith("desk:8443 does not answer.", Assert.Single(HouseholdChecks.Home(_data.Path)).Message);
    }

    private static IConfiguration Settings(params string[] words) => new ConfigurationBuilder().AddCommandLine(words).Build();
}
