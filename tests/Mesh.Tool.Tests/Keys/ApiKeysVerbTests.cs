using Mesh.Platform.Keys;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Keys;

public sealed class ApiKeysVerbTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private CommandLine Cli => new("", _folder.Path);

    private ApiKeyFile Keys => new(Path.Combine(_folder.Path, "api-keys"));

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
    public async Task A_further_key_starts_with_its_users_limits_and_shares_their_budget()
    {
        await Cli.RunAsync("api-keys", "add", "ann", "--models", "mesh", "--tokens-per-day", "500", "--expires", "2999-01-01");
        await Cli.RunAsync("api-keys", "add", "bob", "--tokens-per-day", "7");
        await Cli.RunAsync("api-keys", "add", "tablet", "--user", "ann");
        Assert.Contains("user  models=mesh  tokens-per-day=500  expires=2999-01-01T23:59:59Z  user=ann", (await Cli.RunAsync("api-keys", "list")).Output);
        await Cli.RunAsync("api-keys", "limit", "tablet", "--tokens-per-day", "900");
        Assert.Equal([900, 7, 900], Keys.List().Select(key => key.Limits.TokensPerDay));
        Assert.Equal(ExitCode.Refused, (await Cli.RunAsync("api-keys", "add", "other", "--user", "nobody")).Code);
    }

    [Fact]
    public async Task Revoking_a_users_last_key_says_how_a_new_one_gets_their_data()
    {
        await Cli.RunAsync("api-keys", "add", "ann");
        await Cli.RunAsync("api-keys", "add", "tablet", "--user", "ann");
        var id = Keys.List()[0].UserId;
        Assert.DoesNotContain(id, (await Cli.RunAsync("api-keys", "revoke", "ann")).Error);
        Assert.Contains($"--user \"{id}\"", (await Cli.RunAsync("api-keys", "revoke", "tablet")).Error);
        await Cli.RunAsync("api-keys", "add", "new", "--user", id);
        await Cli.RunAsync("api-keys", "add", "ann");
        Assert.Equal([true, false], Keys.List().Select(key => key.UserId == id));
    }

    [Fact]
    public async Task A_link_is_shown_in_a_terminal_or_on_request_and_never_in_a_scripts_log()
    {
        _folder.Write("phone-link", "http://192.0.2.7:8080/#key=old\n");
        var quiet = await Cli.RunAsync("api-keys", "add", "ann");
        Assert.Equal((false, true), (Secrets.AreIn(quiet.Error), quiet.Error.Contains("http://192.0.2.7:8080/#key=KEY", StringComparison.Ordinal)));
        foreach (var shown in new[] { await Cli.RunAsync("api-keys", "add", "bob", "--link"), await Cli.RunAsync([], ["api-keys", "replace", "bob"]) })
        {
            Assert.Equal(shown.Line, shown.Output.Trim());
            Assert.Contains($"http://192.0.2.7:8080/#key={shown.Line}", shown.Error);
            Assert.Contains('▀', shown.Error);
        }
        Assert.Equal(ExitCode.Usage, (await Cli.RunAsync("api-keys", "add", "cleo", "--url", "mesh.example.org")).Code);
        Assert.Equal(["ann", "bob"], Keys.List().Select(key => key.Name));
    }

    [Fact]
    public async Task The_replaced_key_of_a_start_keeps_its_user_and_is_the_next_starts_too()
    {
        var own = new OwnApiKey("phone", Path.Combine(_folder.Path, "phone-key"), Keys.FilePath);
        var (lost, id) = (own.Read(out _), Keys.List()[0].UserId);
        var next = (await Cli.RunAsync("api-keys", "replace", "phone")).Line;
        Assert.Equal((next, id), (own.Read(out _), Assert.Single(Keys.List()).UserId));
        Assert.NotEqual(lost, next);
    }

    [Fact]
    public async Task Without_a_file_the_keys_are_in_the_data_folder()
    {
        await Cli.RunAsync("api-keys", "add", "bob");
        Assert.False(Assert.Single(new ApiKeyFile(Path.Combine(_folder.Path, "api-keys")).List()).IsAdmin);
    }
}
