using Mesh.Contracts.Records;
using Router.Api.Tests.Consensus;

namespace Router.Api.Tests.Features.Requests;

public sealed class ServerRecordTests : PanelTest
{
    [Fact]
    public async Task A_consensus_on_another_server_is_one_record_with_all_members()
    {
        await StartAsync();
        Say("1", "2", "3");
        var answer = await VoteAsync();
        var record = Assert.Single((await Router.Client.RecordsAsync()).Requests);
        Assert.Equal((At(answer, "id"), "panel", MissReason.Unknown), (record.Id, record.Model, record.CacheMiss?.Reason));
        Assert.Equal(At(answer, "usage.completion_tokens"), $"{record.CompletionTokens}");
        Assert.Equal(Enumerable.Repeat($"{First.Url}".TrimEnd('/'), 3), record.Replicas.Select(work => work.Machine));
        Assert.All(record.Replicas, work => Assert.True(work is { Tokens: > 0, AgreedTokens: null, Load: null }));
    }
}
