using System.Net;
using Mesh.Gateway;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Expert.Worker.Tests.Gateway;

public sealed class GovernanceCallsTests
{
    [Fact]
    public async Task Governance_with_an_address_of_its_own_is_asked_there()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using var governance = builder.Build();
        governance.Run(async context => await context.Response.WriteAsync($"{context.Request.Path} {context.Request.Headers["dapr-api-token"]} {await new StreamReader(context.Request.Body).ReadToEndAsync()}"));
        await governance.StartAsync();
        var settings = new ConfigurationBuilder().AddInMemoryCollection([new("Mesh:Apps:governance", governance.Urls.First()), new("APP_API_TOKEN", "own"), new("Mesh:AppsToken", "shared")]).Build();
        using var calls = new GovernanceCalls(new(settings), TimeProvider.System);
        Assert.Equal((HttpStatusCode.OK, "/governance/machines shared note"), await calls.PostAsync("machines", "note", default));
    }
}
