using Mesh.Features.Tools;
using Mesh.Features.Tools.Servers;
using Mesh.Mcp;
using Mesh.Mcp.Connections;
using Mesh.Testing;
using Mesh.Testing.Tools;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Tools;

[Collection(nameof(PostgresServer)), Trait("Suite", "Full")]
public sealed class SharedToolTests(PostgresServer postgres)
{
    private const string Url = "--Mesh:Tools:Servers:docs:Url";
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [SkippableFact]
    public async Task A_deletion_ends_the_users_session_at_another_router()
    {
        await using var server = await StandInMcp.StartAsync();
        await using var routers = new SharedRouters(await postgres.CreateAsync());
        var (one, other) = (await routers.StartAsync("a", $"{Url}={server.Url}"), await routers.StartAsync("b", $"{Url}={server.Url}"));
        var servers = other.Services.GetRequiredService<IToolServers>();
        await servers.ListAsync(SessionAt(other), default);

        await one.Services.GetRequiredService<ToolData>().DeleteAsync(["ann:1"], default);
        await Eventually.AnswersAsync(async () =>
        {
            await ((Task)servers.ListAsync(SessionAt(other), default)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return server.CountOf("initialize") > 1;
        }, "the other router begins a new session");
    }

    [SkippableFact]
    public async Task A_router_with_a_new_folder_takes_the_first_routers_servers_for_the_old_grants()
    {
        await using var routers = new SharedRouters(await postgres.CreateAsync());
        foreach (var (name, path, isFirst) in new[] { ("a", "docs", true), ("b", "taxes", false), ("c", "docs", true) })
        {
            var router = await routers.StartAsync(name, $"{Url}=https://example.org/{path}");
            var first = router.Services.GetRequiredService<FirstServers>();
            Assert.Equal((true, isFirst), (await first.RunRoundAsync(Timeout, default), first.Has(SessionAt(router))));
        }
    }

    private static SessionKey SessionAt(RouterHost router) => new("docs", router.Services.GetRequiredService<IToolServers>().IdOf("docs")!, "ann:1");
}
