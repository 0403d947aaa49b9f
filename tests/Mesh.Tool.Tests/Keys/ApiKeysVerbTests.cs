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
    public async Task Limits_are_listed_and_changed_one_by_one_under_the_same_secret()
    {
        var added = await Cli.RunAsync("api-keys", "add", "ann", "--models", "mesh, qwen3", "--tokens-per-day", "500", "--expires", "2999-01-01");
        Assert.EndsWith("user  models=mesh,qwen3  tokens-per-day=500  expires=2999-01-01T23:59:59Z", (await Cli.RunAsync("api-keys", "list")).Line);
        await Cli.RunAsync("api-keys", "limit", "ann", "--models", "all", "--expires", "never");
        Assert.Equal($"ann  {ApiKeyFile.HashOf(added.Line)[..12]}  user  tokens-per-day=500", (await Cli.RunAsync("api-keys", "list")).Line);
        Assert.Equal(ExitCode.Refused, (await Cli.RunAsync("api-keys", "role", "ann", "admin")).Code);
    }

    [Theory, InlineData("--models", "a,,b"), InlineData("--tokens-per-day", "0"), InlineData("--tokens-per-day", "many"), InlineData("--expires", "30")]
    public async Task A_wrong_limit_makes_no_key(string option, string value)
    {
        Assert.Equal(ExitCode.Usage, (await Cli.RunAsync("api-keys", "add", "ann", option, value)).Code);
        Assert.Empty(Directory.GetFiles(_folder.Path, "api-keys"));
    }

    [Fact]
    public async Task Without_a_file_the_keys_are_in_the_data_folder()
    {
        await Cli.RunAsync("api-keys", "add", "bob");
        Assert.False(Assert.Single(new ApiKeyFile(Path.Combine(_folder.Path, "api-keys")).List()).IsAdmin);
    }
}
