using Mesh.Hosting.Serve.Phones;
using Mesh.Hosting.Starting;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Tests.Serve;

public sealed class HostApiKeyTests : IDisposable
{
    private const string First = "first-0123456789abcdefgh", Second = "second-0123456789abcdefgh";

    private readonly TemporaryFolder _data = new();

    private ApiKeyFile Keys => new(Path.Combine(_data.Path, "api-keys"));

    public void Dispose() => _data.Dispose();

    [Fact]
    public void Only_the_key_of_this_start_works_and_other_keys_stay()
    {
        Keys.Add("ann");
        Assert.True(Apply(First));
        Assert.True(Apply(Second + "\n"));
        Assert.Equal([new(HostApiKey.Name, ApiKeyFile.HashOf(Second), ApiKeyRole.User)], Keys.List().Skip(1));
        Assert.DoesNotContain(Second, File.ReadAllText(Keys.FilePath));
        Assert.False(Apply(""));
        Assert.Equal("ann", Assert.Single(Keys.List()).Name);
    }

    [Fact]
    public void The_same_key_keeps_its_role()
    {
        Apply(First);
        Keys.SetRole(HostApiKey.Name, ApiKeyRole.Admin);
        Apply(First);
        Assert.True(Assert.Single(Keys.List()).IsAdmin);
    }

    [Theory, InlineData("hunter2"), InlineData("long enough but it has spaces")]
    public void An_unusable_key_is_refused_and_not_repeated(string key) =>
        Assert.DoesNotContain(key, Assert.Throws<StartException>(() => Apply(key)).Message);

    private bool Apply(string key) =>
        HostApiKey.Apply(Keys.FilePath, new ConfigurationBuilder().AddInMemoryCollection([new(HostApiKey.Setting, key)]).Build());
}
