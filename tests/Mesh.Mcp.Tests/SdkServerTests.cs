using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using ModelContextProtocol.Server;

namespace Mesh.Mcp.Tests;

public sealed class SdkServerTests
{
    [Theory, InlineData(null), InlineData("2024-11-05"), InlineData("2026-07-28")]
    public async Task The_official_server_answers_in_old_and_new_revisions(string? revision)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRouting().AddMcpServer(server => server.ProtocolVersion = revision).WithHttpTransport()
            .WithTools([McpServerTool.Create((int a, int b) => a + b, new() { Name = "add" })]);
        await using var app = builder.Build();
        app.MapMcp();
        await app.StartAsync();
        await using var rig = new Rig(app.Urls.Single());
        Assert.Equal("5", (await rig.CallAsync("add", """{"a":2,"b":3}""")).Text);
    }
}
