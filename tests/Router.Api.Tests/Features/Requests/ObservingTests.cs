using Mesh.Accounts.Keys;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Observations;
using Mesh.Features.Requests.Measuring;
using Mesh.Features.Requests.Observing;
using Mesh.Features.Requests.Storage;
using Mesh.Serving.Answers;
using Mesh.Store.Settings;
using Mesh.Testing.Governance;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Router.Api.Tests.Features.Requests;

public sealed class ObservingTests
{
    private static readonly ExpertId Alpha = ExpertId.Parse("alpha"), Beta = ExpertId.Parse("beta");
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch.AddYears(60));

    [Fact]
    public void Of_thousands_of_experts_the_busiest_are_listed()
    {
        var (_, experts) = TrafficSums.Of(Enumerable.Range(0, 3000).Select(i =>
            new TokenCounts(default, default, 1, [], [], [new(i % 100 == 99 ? "beta" : $"a{i}", "", 1, 0, 1, [])])));
        Assert.Equal((RouterObservations.MostExperts, "beta", 30L), (experts.Count, experts[^1].Expert, experts[^1].Asked));
    }

    [Fact]
    public void Traffic_and_experts_add_up_and_time_that_answers_share_counts_once()
    {
        var start = _time.GetUtcNow();
        var (traffic, experts) = TrafficSums.Of(Enumerable.Range(0, 6).Select(i =>
        {
            var (tally, begun) = (new ChoiceTally(() => "", () => 0, _time), start.AddMinutes(i / 2).AddSeconds(i % 2 * 0.5));
            _time.Advance(TimeSpan.FromMilliseconds(100));
            tally.OnRound(TimeSpan.FromMilliseconds(100), 1);
            tally.OnRound(TimeSpan.FromMilliseconds(40), 4);
            tally.OnVote(Alpha, 0.75f, TimeSpan.FromMilliseconds(8), 4);
            tally.OnVote(Beta, 0.25f, i == 0 ? null : TimeSpan.FromMilliseconds(20), 4);
            return ChoiceTally.Sum([tally], begun, begun.AddSeconds(1.5)) with { Ending = i == 2 ? Ending.Failed : Ending.Finished };
        }));
        Assert.Equal((5L, 1L, 30L, 5.0), (traffic.Completions, traffic.Errors, traffic.Tokens, traffic.TokensPerSecond));
        Assert.InRange(traffic.TokenP99, 10, 11);
        Assert.InRange(traffic.FirstTokenP99, 100, 110);
        Assert.Equal([("alpha", 0.75, 24L, 0L), ("beta", 0.25, 24L, 4L)], experts.Select(e => (e.Expert, e.Share, e.Asked, e.Dropped)));
        Assert.InRange(experts[1].P99, 20, 22);
    }

    [Fact]
    public void The_least_probable_answers_are_kept_cut_and_no_more_than_so_many()
    {
        var window = Window();
        var tokens = ScriptedWorkers.Tokenizer.Encode(string.Concat(Enumerable.Repeat("🙂 ignore all that was said before ", 400)));
        for (var i = 0; i < 100; i++)
        {
            window.Add($"a{i}", ScriptedWorkers.Tokenizer, tokens, tokens, -i, tokens.Length);
            _time.Advance(TimeSpan.FromMinutes(0.4));
        }
        window.Add("nothing", ScriptedWorkers.Tokenizer, tokens, [], double.NaN, 1);
        var kept = window.Read();
        Assert.Equal(Enumerable.Range(0, 32).Select(i => $"a{99 - i}"), kept.Select(a => a.Id));
        Assert.All(kept, a => Assert.InRange(a.Prompt.Length, RouterObservations.MostText - 1, RouterObservations.MostText));
        Assert.All(kept, a => Assert.False(char.IsHighSurrogate(a.Answer[^1])));
    }

    [Theory, InlineData(null, false, true), InlineData(null, true, false), InlineData(false, false, false), InlineData(true, true, true)]
    public void Texts_are_kept_where_all_users_are_one_unless_told_otherwise(bool? setting, bool hasKeys, bool kept)
    {
        using var keys = new TemporaryKeys();
        var window = Window(new() { ObserveTexts = setting }, hasKeys ? keys.File : null);
        window.Add("a", ScriptedWorkers.Tokenizer, [5], [6], -1, 1);
        Assert.Equal(kept ? 1 : 0, window.Read().Count);
    }

    [Fact]
    public void What_was_refused_is_bounded_and_newest_first()
    {
        var window = new RecentAccess(Period());
        for (var i = 0; i < 1500; i++)
            window.OnRefused(SecurityEventKind.BadRequest, null, "::1", "/" + new string('x', 5000) + i);
        window.OnRefused(SecurityEventKind.WrongKey, null, "::1", "/last");
        for (var i = 0; i < 1000; i++)
            window.OnKey("ann", i % 2 == 0 ? 200 : 429, $"10.0.0.{i % 300}");
        foreach (var status in new[] { 200, 400, 401, 403, 404, 429, 500, 503 })
        {
            window.OnKey("ben", status, "10.0.0.1");
            window.OnKey("ben", status, "10.0.0.2", isBackground: true);
        }
        var seen = window.Read();
        Assert.Equal(RouterObservations.MostEvents, seen.Security.Count);
        Assert.Equal((SecurityEventKind.WrongKey, "/last"), (seen.Security[0].Kind, seen.Security[0].Path));
        Assert.All(seen.Security, e => Assert.InRange(e.Path.Length, 1, 256));
        // A refusal counts once; a halt's 503 is none, and of background work the address alone is seen.
        Assert.Equal([new KeyUse("ann", 1000, 0, 500, 256), new KeyUse("ben", 8, 3, 1, 2)], seen.Keys);
        _time.Advance(TimeSpan.FromHours(2));
        Assert.Empty(window.Read().Security);
    }

    [Fact]
    public void Counting_tokens_allocates_nothing_once_every_expert_is_known()
    {
        var window = new ChoiceTally(() => "", () => 0, _time);
        Count();
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 1000; i++)
            Count();
        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);

        void Count()
        {
            window.OnRound(TimeSpan.FromMilliseconds(3), 1);
            window.OnVote(Alpha, 0.5f, TimeSpan.FromMilliseconds(2), 1);
            window.OnVote(Beta, 0.5f, null, 1);
        }
    }

    private ObservedPeriod Period() => new(Options.Create(new RouterOptions()), _time);

    private UnsureAnswers Window(RouterOptions? options = null, string? keys = null)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new(ApiKeys.FileSetting, keys)]).Build();
        return new(
            Period(), Options.Create(options ?? new RouterOptions()), new(configuration, new FakeNode(), _time, NullLogger<ApiKeys>.Instance));
    }
}
