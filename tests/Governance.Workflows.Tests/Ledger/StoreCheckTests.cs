using Dapr.Client;
using Governance.Workflows.Ledger;

namespace Governance.Workflows.Tests.Ledger;

public sealed class StoreCheckTests
{
    [Theory]
    [InlineData("state.sqlite", null, "ETAG", "TRANSACTIONAL", "TTL")]
    [InlineData("state.redis", null, "ETAG", "TRANSACTIONAL")]
    [InlineData("state.of.tomorrow", null, "TRANSACTIONAL", "ETAG")]
    [InlineData("state.azure.cosmosdb", "cannot find keys", "ETAG", "TRANSACTIONAL")]
    [InlineData("state.memcached", "no ETags")]
    [InlineData("state.azure.blobstorage", "no transactions", "ETAG")]
    public void A_store_without_what_an_append_needs_is_refused_with_the_reason(string type, string? reason, params string[] capabilities)
    {
        var fault = StoreCheck.FaultOf(new("statestore", type, "v1", capabilities));
        if (reason is null)
            Assert.Null(fault);
        else
            Assert.Contains(reason, fault);
    }
}
