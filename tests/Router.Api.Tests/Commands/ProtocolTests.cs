using System.Net;
using Mesh.Contracts;
using Mesh.Tool.Tests.Governance;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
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
        var builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        await using var router = builder.Build();
        router.Run(context =>
        {
            var headers = context.Response.Headers;
            headers["x-request-id"] = headers["request-id"] = "req_1";
            if (number is not null)
                headers[MeshProtocol.Header] = $"{number}";
            return Task.CompletedTask;
        });
        await router.StartAsync();

        var ran = await new CommandLine(router.Urls.Single(), "").RunAsync("list");

        Assert.Equal(code, ran.Code);
        Assert.Contains(sentence, ran.Error);
    }
}
