using Mesh.Hosting.Starting;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Tests.Starting;

public sealed class MeshLockTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public MeshLockTests() => new ApiKeyFile(Keys).Add("ann");

    private string Data => Path.Combine(_folder.Path, "data");

    private string Keys => Path.Combine(_folder.Path, "keys");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_folder_stays_locked_until_the_lock_is_lifted()
    {
        Assert.Null(await StartAsync());
        var token = LocalTokens.Read(Data, LocalTokens.Owner);
        Assert.NotNull(token);
        Assert.Equal(Keys, await StartAsync($"--Mesh:ApiKeysFile={Keys}"));
        Assert.Equal(Keys, await StartAsync());
        Assert.Equal(Keys, await StartAsync("--Mesh:ApiKeysFile="));
        Assert.Equal(Keys, LastStart.Read(Data)![MeshLock.Setting]);   // a backup takes it from there
        Assert.Null(LocalTokens.Read(Data, LocalTokens.Owner));
        Assert.All(LocalTokens.Services, service => Assert.NotNull(LocalTokens.Read(Data, service)));
        MeshLock.Lift(Data);
        Assert.Null(await StartAsync());
        Assert.NotEqual(token, LocalTokens.Read(Data, LocalTokens.Owner));
    }

    [Fact]
    public async Task A_mistyped_file_neither_locks_nor_replaces_the_lock()
    {
        await StartAsync($"--Mesh:ApiKeysFile={Keys}x");
        Assert.Null(await StartAsync());
        await StartAsync($"--Mesh:ApiKeysFile={Keys}");
        await StartAsync($"--Mesh:ApiKeysFile={Keys}x");
        Assert.Equal(Keys, await StartAsync());
    }

    [Fact]
    public async Task Without_its_keys_a_locked_mesh_does_not_start()
    {
        await StartAsync($"--Mesh:ApiKeysFile={Keys}");
        File.Delete(Keys);
        Assert.Contains(MeshLock.LiftCommand, (await Assert.ThrowsAsync<StartException>(() => StartAsync())).Message);
    }

    [Fact]
    public async Task A_companys_sign_in_locks_too()
    {
        var own = await StartAsync("--Mesh:Oidc:Authority=https://login.example");
        new ApiKeyFile(own!).Add("mesh-governance");
        Assert.Equal(Path.Combine(Data, "api-keys"), await StartAsync());
    }

    [Fact]
    public async Task A_folder_of_format_39_is_locked_if_its_last_start_was()
    {
        Directory.CreateDirectory(Data);
        await File.WriteAllTextAsync(Path.Combine(Data, "last-start"), $"Mesh:Data={Data}\nMesh:ApiKeysFile={Keys}\n");
        Assert.Equal(Keys, await StartAsync());
    }

    [Fact]
    public async Task The_lock_of_a_restored_mesh_can_be_lifted()
    {
        RestoredFolder.WriteSettings(Data, new() { [MeshLock.Setting] = Keys });
        Assert.Equal(Keys, await StartAsync());
        MeshLock.Lift(Data);
        Assert.Null(await StartAsync());
    }

    /// <returns>The file of keys that the services get.</returns>
    private async Task<string?> StartAsync(params string[] settings)
    {
        var configuration = new ConfigurationBuilder().AddCommandLine([$"--Mesh:Data={Data}", .. settings]).Build();
        var mesh = await MeshStart.ReadAsync(configuration, Checkout.Root, TimeProvider.System);
        MeshStart.HoldData(configuration, mesh).Dispose();
        return mesh.KeysFile;
    }
}
