using System.Text.Json;
using Dapr.Conformance.Tests.Hosting;
using Dapr.Sidecar.PubSub;
using Grpc.Core;

namespace Dapr.Conformance.Tests.Embedded;

/// <summary>Parts of Dapr's API that the mesh does not call.</summary>
[Collection(EmbeddedSite.Name)]
public sealed class RefusalTests(EmbeddedSite site) : SidecarTest(site)
{
    [Theory, InlineData("/v1.0-alpha1/publish/bulk/pubsub/plain"), InlineData("/v1.0/actors/Probe/x/timers/t"), InlineData("/v1.0/metadata/color"), InlineData("/v1.0/bindings/b")]
    public async Task An_unknown_call_over_http_is_named(string path) =>
        (await Http.PutAsync(path, "{}")).IsError(404, "ERR_DIRECT_INVOKE", $"The embedded sidecar does not serve PUT {path}.");

    [Fact]
    public async Task An_unknown_call_over_grpc_is_unimplemented()
    {
        var fault = await Assert.ThrowsAsync<DaprException>(() => Site.Client.SetMetadataAsync("shape", "round"));
        Assert.Equal(StatusCode.Unimplemented, Assert.IsType<RpcException>(fault.InnerException).StatusCode);
    }

    [Fact]
    public void A_subscription_with_rules_or_in_bulk_is_left_out_with_the_reason()
    {
        using var asked = JsonDocument.Parse("""
            [{"pubsubname":"p","topic":"ruled","routes":{"rules":[{"match":"true","path":"/a"}],"default":"/b"}},
             {"pubsubname":"p","topic":"bulk","route":"/c","bulkSubscribe":{"enabled":true}},
             {"pubsubname":"p","topic":"plain","route":"/d","bulkSubscribe":{"enabled":false}},
             {"pubsubname":"p","topic":"default","routes":{"rules":[],"default":"/e"}}]
            """);
        var refused = new List<(string, string)>();
        Assert.Equal(["/d", "/e"], Subscription.Parse(asked.RootElement, (topic, feature) => refused.Add((topic, feature))).Select(s => s.Route));
        Assert.Equal([("ruled", "routing rules"), ("bulk", "bulk delivery")], refused);
    }
}
