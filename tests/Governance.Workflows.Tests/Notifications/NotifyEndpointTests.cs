using System.Net;
using Governance.Workflows.Hosting;
using Mesh.Governance.Http;
using Mesh.Testing;
using Mesh.Testing.Released;
using ServiceDefaults;

namespace Governance.Workflows.Tests.Notifications;

public sealed class NotifyEndpointTests
{
    [Fact]
    public async Task A_test_that_the_router_has_not_marked_as_an_admins_is_refused()
    {
        using var data = new TemporaryFolder();
        await using var app = DocumentHost.Build(data.Path, builder =>
        {
            builder.AddServiceDefaults();
            builder.AddGovernance();
        });
        app.MapGovernance();
        await app.StartAsync();
        using var client = new HttpClient { BaseAddress = new(app.Urls.First()) };
        Assert.Equal(HttpStatusCode.Forbidden, (await client.PostAsync("/governance/notifications/test", null)).StatusCode);

        client.DefaultRequestHeaders.Add(AdminMark.Header, "true");
        Assert.Contains("ledger_unavailable", await (await client.PostAsync("/governance/notifications/test", null)).Content.ReadAsStringAsync());
    }
}
