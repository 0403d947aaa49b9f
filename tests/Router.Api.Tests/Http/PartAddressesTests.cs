using Microsoft.Extensions.Configuration;
using ServiceDefaults;

namespace Router.Api.Tests.Http;

public sealed class PartAddressesTests
{
    [Theory]
    [InlineData("DAPR_HTTP_ENDPOINT", "http://router-dapr:3500", "router-dapr")]
    [InlineData("DAPR_GRPC_ENDPOINT", "http://router-dapr:50001", "router-dapr")]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT", "http://collector:4317", "collector")]
    [InlineData("Mesh:SelfPrompt:Router", "http://router:8080", "router")]
    [InlineData("Mesh:Apps:governance", "https://governance", "governance")]
    [InlineData("Mesh:Governance:NodeUrls", "a=http://worker-1:8080; b = http://10.0.0.2:8080 ;no address;", "worker-1", "10.0.0.2")]
    [InlineData("Mesh:SelfPrompt:Endpoint", "https://models.invalid/v1")]
    [InlineData("HF_ENDPOINT", "https://hub.invalid")]
    public void The_parts_of_the_mesh_are_known_from_the_settings_and_outside_hosts_are_none(string setting, string value, params string[] hosts) =>
        Assert.Equal(hosts, PartAddresses.Read(new ConfigurationBuilder().AddInMemoryCollection([new(setting, value)]).Build()).Select(part => part.Host));
}
