using Mesh.Platform.Keys;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Keys;

public sealed class ApiKeysVerbTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private CommandLine Cli => new("", _folder.Path);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_key_is_added_listed_restricted_and_revoked()
    {
        var file = Path.Combine(_folder.Path, "keys");
        var added = await Cli.RunAsync("api-keys", "add", "ann", "--role", "admin", "--file", file);
        Assert.True(Secrets.AreIn(added.Line), $"{added}");
        Assert.DoesNotContain(added.Line, await File.ReadAllTextAsync(file));
        Assert.Matches("^ann .* admin$", (await Cli.RunAsync("api-keys", "list", "--file", file)).Line);
        await Cli.RunAsync("api-keys", "role", "ann", "user", "--file", file);
        Assert.False(Assert.Single(new ApiKeyFile(file).List()).IsAdmin);
        Assert.Equal(ExitCode.Ok, (await Cli.RunAsync("api-keys", "revoke", "ann", "--file", file)).Code);
        Assert.Equal(ExitCode.Refused, (await Cli.RunAsync("api-keys", "revoke", "ann", "--file", file)).Code);
    }

    [Fact]
    public async Task Without_a_file_the_keys_are_in_the_data_folder()
    {
        await Cli.RunAsync("api-keys", "add", "bob");
        Assert.False(Assert.Single(new ApiKeyFile(Path.Combine(_folder.Path, "api-keys")).List()).IsAdmin);
    }
}
