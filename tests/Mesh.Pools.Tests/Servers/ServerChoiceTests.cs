using Mesh.Contracts.Experts;
using Mesh.Contracts.Servers;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Servers;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Pools.Tests.Servers;

public sealed class ServerChoiceTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ExpertPeer[] _peers;

    public ServerChoiceTests() => _peers = [.. "ab".Select(letter => ExpertId.Parse($"{letter}")).Select(id => new ExpertPeer(
        ServerCards.Of(new() { Id = id, ModelPath = "server:http://localhost#m" }, new("m")), new ServerReplica(id, null!, new("m"), _time)))];

    [Fact]
    public void Requests_that_come_together_are_spread_evenly() => Assert.Equal("ababab", Burst(6));

    [Fact]
    public void A_server_loads_the_model_only_when_the_other_is_crowded()
    {
        ((ServerReplica)_peers[0].Channel).Model = new("m") { IsLoaded = false, Bytes = 4_000_000_000 };
        Assert.Equal("bbba", Burst(4));
    }

    [Fact]
    public void Each_server_is_measured_and_gets_its_share_by_speed()
    {
        Assert.Equal("ab", Answer(milliseconds: 31) + Answer(milliseconds: 10));
        Assert.Equal("bbbabbba", Burst(8));
    }

    [Fact]
    public void A_server_that_was_slow_is_tried_again_later()
    {
        Assert.Equal("ab", Answer(100) + Answer(10));
        _time.Advance(TimeSpan.FromMinutes(4));
        Assert.Equal("b", Answer(10));
        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal("a", Answer(10));
    }

    [Fact]
    public void A_conversation_stays_at_its_server_though_another_is_a_little_faster()
    {
        PromptPrefix[] turns = [new(1, 20), new(2, 60), new(3, 80)];
        Assert.Equal("abab", Answer(14, turns[0]) + Answer(10) + Answer(14, turns) + Answer(10, new PromptPrefix(4, 20)));
    }

    [Fact]
    public void A_server_that_has_failed_comes_last_for_a_while()
    {
        var choice = new ServerChoice(() => _peers, [], _time);
        using (var attempt = choice.Next(default))
            choice.OnFailed(attempt, new ServerException("It broke."));
        Assert.Equal("bb", Burst(2));
        _time.Advance(TimeSpan.FromSeconds(11));
        Assert.Equal("a", Burst(1));
    }

    [Fact]
    public async Task A_request_at_a_lost_server_goes_on_for_as_long_as_tokens_come()
    {
        using var attempt = Next();
        await ((ServerReplica)attempt.Peer.Channel).DisposeAsync();
        Write(attempt, milliseconds: 2000);
        Assert.False(attempt.Stopped.IsCancellationRequested);
        _time.Advance(TimeSpan.FromSeconds(3));
        Assert.True(attempt.Stopped.IsCancellationRequested);
    }

    private ServerAttempt Next(params PromptPrefix[] prefixes) => new ServerChoice(() => _peers, prefixes, _time).Next(default);

    /// <summary>The servers of so many requests, none of which ends.</summary>
    private string Burst(int requests) => string.Concat(Enumerable.Range(0, requests).Select(_ => Next().Peer.Id));

    /// <param name="milliseconds">For each token.</param>
    private string Answer(int milliseconds, params PromptPrefix[] prefixes)
    {
        using var attempt = Next(prefixes);
        Write(attempt, milliseconds);
        attempt.OnEvent(new(ServerEventKind.End, ""));
        return attempt.Peer.Id.Value;
    }

    private void Write(ServerAttempt attempt, int milliseconds)
    {
        for (var i = 0; i < 8; i++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(milliseconds));
            attempt.OnEvent(new(ServerEventKind.Text, "x"));
        }
    }
}
