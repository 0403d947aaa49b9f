using Mesh.Features.Tools.Grants;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Operations;
using Mesh.Platform.Keys;
using Mesh.Testing.Governance;
using Microsoft.AspNetCore.Http;
using Router.Api.Http.Origin;
using Router.Api.Tests.Features.Owner;

namespace Router.Api.Tests.Features.Tools.Grants;

/// <summary>The contexts have only an identity and headers, as that of a detached answer.</summary>
public sealed class ToolAccessTests(OwnedRouter keyed) : IClassFixture<OwnedRouter>
{
    private static readonly ApiKey Ann = new("ann", "1", ApiKeyRole.User), Admin = new("admin", "2", ApiKeyRole.Admin);
    private readonly FakeNode _node = new();

    [Theory]
    [InlineData("admin's key", true), InlineData("owner's browser", true)]
    [InlineData("user's key", false), InlineData("key without a role", false), InlineData("admin's sign-in", false), InlineData("door", false)]
    [InlineData("joined to the owner", false), InlineData("another mesh", false), InlineData("no key", false), InlineData("guest", false)]
    public void Without_governance_only_the_owner_may_use_a_server(string caller, bool may) => Assert.Equal(may, MayUse(ContextOf(caller)));

    [Theory]
    [InlineData("user's key", true), InlineData("key without a role", true), InlineData("admin's sign-in", true), InlineData("door", true)]
    [InlineData("untrusted door", false), InlineData("another mesh", false), InlineData("no key", false), InlineData("guest", false)]
    public void A_grant_to_every_user_holds_for_that_server(string caller, bool may)
    {
        Apply(new GrantTools("files", [ToolGrants.Everybody]));
        Assert.Equal((may, false), (MayUse(ContextOf(caller)), MayUse(ContextOf(caller), "git")));
    }

    [Fact]
    public void A_grant_is_for_an_id_with_its_joined_users_until_it_is_revoked()
    {
        var joined = Of(new("bob", "3", ApiKeyRole.User), new("bob:3") { Ids = ["bob:3", Ann.UserId] });
        Apply(new GrantTools("files", [Ann.UserId]));
        Assert.Equal((true, true, false), (MayUse(Of(Ann)), MayUse(joined), MayUse(Of(Ann with { Hash = "a new key" }))));
        Apply(new RevokeTools("files", [Ann.UserId]));
        Assert.Equal((false, false), (MayUse(Of(Ann)), MayUse(joined)));
    }

    private static DefaultHttpContext ContextOf(string caller) => caller switch
    {
        "admin's key" => Of(Admin),
        "owner's browser" => new() { User = new(MeshIdentity.Owner()) },
        "guest" => new() { User = new(MeshIdentity.Keyless(CredentialKind.Guest, Caller.OfGuest(1001))) },
        "user's key" => Of(Ann),
        "key without a role" => Of(Ann with { Role = null }),
        "admin's sign-in" => Of(Admin, kind: CredentialKind.SignIn),
        "door" => Of(Ann, kind: CredentialKind.Machine),
        "untrusted door" => Of(Ann, new(Ann.UserId, IsUntrustedMachine: true), CredentialKind.Machine),
        "joined to the owner" => Of(Ann, new(UserIds.Local) { Ids = [UserIds.Local, Ann.UserId] }),
        "another mesh" => new() { User = Of(Admin).User, Request = { Headers = { [MeshVia.Header] = "other" } } },
        _ => new(),
    };

    private static DefaultHttpContext Of(ApiKey key, Caller? caller = null, CredentialKind kind = CredentialKind.Key) =>
        new() { User = new(new MeshIdentity(kind, caller ?? new(key.UserId), key)) };

    private bool MayUse(HttpContext context, string server = "files") => new ToolAccess(_node).MayUse(context.Origin, server, [null]);

    private void Apply(Operation operation) => _node.Configuration = Change.Of(operation, _node.Configuration ?? keyed.Router.Node.Configuration!).After;
}
