using System.Net;
using Mesh.Platform.Keys;
using Microsoft.AspNetCore.Http;
using Router.Api.Features.Governance;
using Router.Api.Http.Security;

namespace Router.Api.Tests.Features.Governance;

public sealed class OwnerEndpointsTests
{
    private static readonly Dictionary<string, Action<HttpContext>> Others = new()
    {
        ["a door"] = context => context.Items[typeof(DoorRequests)] = "sam",
        ["a guest"] = context => context.User = new(MeshIdentity.Keyless(CredentialKind.Guest, Caller.OfGuest(1001))),
        ["a user's key"] = context => context.User = new(new MeshIdentity(CredentialKind.Key, new("ann:1"), new("ann", "", ApiKeyRole.User))),
        ["the network"] = context => context.Connection.RemoteIpAddress = IPAddress.Parse("192.0.2.7"),
        ["a proxy"] = context => context.Request.Headers["x-forwarded-for"] = "192.0.2.7",
        ["a bare nginx"] = context => context.Request.Protocol = "HTTP/1.0",
        ["another page"] = context => context.Request.Headers.Origin = "http://localhost:3000",
        ["no page"] = context => context.Request.Headers.Remove("Origin"),
        ["another name"] = context => (context.Request.Host, context.Request.Headers.Origin) = (new("a.example"), "http://a.example"),
    };

    public static TheoryData<string> Names => [.. Others.Keys];

    [Theory, MemberData(nameof(Names))]
    public void Only_the_console_on_the_same_computer_is_the_owner(string other)
    {
        var context = new DefaultHttpContext
        {
            User = new(MeshIdentity.Owner()),
            Connection = { RemoteIpAddress = IPAddress.Loopback },
            Request = { Method = "POST", Scheme = "http", Host = new("localhost:8080"), Headers = { Origin = "http://localhost:8080" } },
        };
        Assert.True(OwnerEndpoints.IsOwner(context));
        Others[other](context);
        Assert.False(OwnerEndpoints.IsOwner(context));
    }
}
