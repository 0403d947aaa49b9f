using System.Text.Json;
using Mesh.Contracts.Observations;
using Mesh.Features.Learning.Storage;
using Mesh.Features.Requests.Observing;
using Mesh.Store;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Requests;

public sealed class FeedbackTailTests : IDisposable
{
    private readonly TestStore _store = new();

    [Fact]
    public async Task The_newest_lines_come_first_and_no_more_than_so_many()
    {
        Assert.Empty(await ReadAsync([]));
        var lines = await ReadAsync(Enumerable.Range(0, 500).Select(i => Line($"c{i}")));
        Assert.Equal(Enumerable.Range(0, RouterObservations.MostFeedback).Select(i => $"c{499 - i}"), lines.Select(l => l.Completion));
    }

    [Fact]
    public async Task Texts_are_cut_or_left_out()
    {
        var hostile = "\u0000\u202e</script>\"}" + new string('!', 10_000);
        Assert.Equal(hostile[..RouterObservations.MostText], Assert.Single(await ReadAsync([Line("first", hostile)])).Comment);
        Assert.All(await ReadAsync([], withTexts: false), l => Assert.Equal((null, null, null), (l.Prompt, l.Answer, l.Comment)));
    }

    [Fact]
    public async Task Of_long_ratings_only_the_last_are_read()
    {
        var lines = await ReadAsync(Enumerable.Range(0, 30).Select(i => Line($"c{i}", new string('x', 100_000))));
        Assert.Equal((10, "c29"), (lines.Count, lines[0].Completion));
    }

    public void Dispose() => _store.Dispose();

    private async Task<IReadOnlyList<ObservedFeedback>> ReadAsync(IEnumerable<string> added, bool withTexts = true)
    {
        await _store.WriteAsync(sql => Tables.Ratings.Insert(sql, added.Select(RatingStore.RowOf)!), default);
        return await FeedbackTail.ReadAsync(new RatingStore(_store, TimeProvider.System), _ => withTexts, default);
    }

    private static string Line(string completion, string? comment = null) => JsonSerializer.Serialize(
        new { at = "2030-01-01T00:00:00Z", vote = "down", completion_id = completion, model = "mesh", prompt = "p", answer = "a", comment, key = (string?)null });
}
