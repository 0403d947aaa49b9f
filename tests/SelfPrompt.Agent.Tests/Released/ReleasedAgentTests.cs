using Mesh.Testing;
using Mesh.Testing.Released;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using SelfPrompt.Agent.Hosting;
using ServiceDefaults;

namespace SelfPrompt.Agent.Tests.Released;

public sealed class ReleasedAgentTests
{
    /// <summary>The agent serves no document, so the test generates one from its routes.</summary>
    [Fact]
    public async Task The_routes_keep_the_released_API()
    {
        using var data = new TemporaryFolder();
        await using var app = DocumentHost.Build(data.Path, builder =>
        {
            builder.AddServiceDefaults();
            builder.AddSelfPrompt();
            builder.Services.AddOpenApi();
        });
        app.MapSelfPrompt();
        app.MapOpenApi();
        ApiSurface.AssertKept("openapi-agent.json", await DocumentHost.GetAsync(app, "/openapi/v1.json"));
    }
}
