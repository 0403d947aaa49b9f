using System.Net;
using Mesh.Contracts;
using Mesh.Tool;
using Microsoft.AspNetCore.Builder;
using Router.Api.Tests.Doors;

namespace Router.Api.Tests.Commands;

public sealed class ProtocolTests
{
    private const int Next = MeshProtocol.Number + 1;

    [Fact]
    public async Task A_router_and_a_door_refuse_a_command_of_another_protocol_but_no_plain_client()
    {
        await using var router = await RouterHost.StartAsync();
        await using var line = await DoorLine.StartAsync(router);
        foreach (var client in new[] { router.Client, line.Client })
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/models") { Headers = { { MeshProtocol.Header, $"{Next}" } } };
            using var refusal = await client.SendAsync(request);
            using var plain = await client.GetAsync("/v1/models");

            Assert.Equal((HttpStatusCode.Conflict, MeshProtocol.Number, HttpStatusCode.OK), (refusal.StatusCode, MeshProtocol.Of(refusal), plain.StatusCode));
            Assert.Contains("Upgrade the running mesh:", await refusal.Content.ReadAsStringAsync());
        }
    }

    [Theory, InlineData(null, ExitCode.Refused, "Upgrade the running mesh:"), InlineData(Next, ExitCode.Newer, "Upgrade the `mesh` command:")]
    public async Task The_command_says_which_program_to_upgrade(int? number, int code, string sentence)
    {
        await using var router = await RouterHost.StartAsync(null, null, app => app.Use((context, next) =>
        {
            context.Request.Headers.Remove(MeshProtocol.Header);
            if (number is not null)
                context.Response.Headers[MeshProtocol.Header] = $"{number}";
            return next(context);
        }));

        var ran = await new CommandLine(router.Address.ToString(), "").RunAsync("list");

        Assert.Equal(code, ran.Code);
        Assert.Contains(sentence, ran.Error);
    }
}
