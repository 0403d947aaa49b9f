using Governance.Workflows.Hosting;
using Governance.Workflows.Telemetry;
using Mesh.Governance.State;
using Mesh.Testing;
using Mesh.Testing.Released;
using Microsoft.Extensions.DependencyInjection;
using ServiceDefaults;

namespace Governance.Workflows.Tests.Released;

public sealed class ReleasedGovernanceTests
{
    [Fact]
    public async Task The_served_document_keeps_the_released_API()
    {
        using var data = new TemporaryFolder();
        await using var app = DocumentHost.Build(data.Path, builder =>
        {
            builder.AddServiceDefaults();
            builder.AddGovernance();
        });
        app.MapGovernance();
        var document = await DocumentHost.GetAsync(app, "/governance/openapi/v1.json");
        Assert.Contains("\"openapi\": \"3.1.", document);
        ApiSurface.AssertKept("openapi-governance.json", document);
    }

    [Fact]
    public void Released_metrics_keep_their_name_kind_and_unit()
    {
        using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        new GovernanceMeter().OnOpened(() => GovernanceState.Empty);
        Baseline.AssertShownKept("metrics-governance.txt", MetricSurface.Read(services, "Governance.Workflows", "Mesh.Workflows"));
    }
}
