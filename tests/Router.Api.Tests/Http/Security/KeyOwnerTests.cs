using Mesh.Accounts.Keys;
using Mesh.Platform.Keys;

namespace Router.Api.Tests.Http.Security;

public sealed class KeyOwnerTests
{
    private static readonly DateTimeOffset May = new(2030, 5, 1, 0, 0, 0, TimeSpan.Zero), June = May.AddMonths(1);
    private static readonly ApiKey Ann = new("ann", "1", ApiKeyRole.User) { Limits = new(null, null, May) };

    private static readonly ApiKey[] Keys =
    [
        Ann, new("tablet", "2", ApiKeyRole.User) { Limits = new(null, 20, June), User = Ann.UserId },
        new("my-phone", "3", ApiKeyRole.User) { Limits = new(null, null, May), User = UserIds.Local },
    ];

    [Fact]
    public void A_further_key_ends_with_the_named_key_or_else_with_the_users_last()
    {
        Assert.Equal(new(null, 20, May), KeyOwner.Find(Keys, "ann").LimitsFor(ApiKeyRole.User));
        Assert.Equal(new(null, null, May), KeyOwner.Find(Keys, "ann").LimitsFor(ApiKeyRole.Admin));
        Assert.Equal(new(null, 20, June), KeyOwner.Find(Keys, Ann.UserId).LimitsFor(ApiKeyRole.User));
        Assert.Equal(KeyLimits.None, KeyOwner.Find(Keys, "local").LimitsFor(ApiKeyRole.User));
    }
}
