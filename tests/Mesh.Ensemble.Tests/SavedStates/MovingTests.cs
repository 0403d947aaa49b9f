using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Tests.TokenLoop;
using Mesh.Ensemble.TokenLoop;

namespace Mesh.Ensemble.Tests.SavedStates;

/// <summary>A conversation of 1,000 tokens that grows by 100 a turn, in virtual time. It begins at the desk.</summary>
public sealed class MovingTests
{
    private readonly ToyPool _pool = new(new() { Speculation = 0 });
    private readonly SavingReplica _desk, _laptop;
    private int[] _text = ToyPool.Prompt(1, 920);

    public MovingTests()
    {
        (_desk, _laptop) = (new("desk", _pool.Time), new("laptop", _pool.Time));
        _pool.Set(_desk.Connect(), _laptop.Connect());
    }

    [Fact]
    public void An_idle_conversation_gets_a_copy_of_only_the_blocks_that_are_missing()
    {
        Turn();
        Assert.Equal(0, _laptop.Received);
        Pause();
        Assert.Equal(10, _laptop.Received);
        Turn();
        Pause();
        Assert.Equal((11, 16), (_laptop.Received, _desk.MaxInFlight));
    }

    [Fact]
    public void Beside_a_running_answer_few_parts_are_in_flight()
    {
        Turn();
        _laptop.Peer.Load.OtherSessions = 1;
        Pause();
        Assert.Equal((10, 2), (_laptop.Received, _desk.MaxInFlight));
    }

    [Theory, InlineData(0), InlineData(5)]
    public void After_a_death_the_session_goes_to_the_copy(int written)
    {
        Turn();
        Pause();
        _pool.Set(_desk.Peer, new SavingReplica("attic", _pool.Time).Connect(), _laptop.Peer);
        _desk.IsDead = written == 0;
        Turn(reading: count => _desk.IsDead |= count == written);
        Assert.InRange(Assert.Single(_laptop.Read), 110 + written, 111 + written);
    }

    [Fact]
    public void An_agent_that_never_pauses_gets_a_copy_now_and_then()
    {
        for (var i = 0; i < 20; i++)
            Turn();
        Assert.Equal(0, _laptop.Received);
        for (var i = 0; i < 11; i++)
            Turn();
        Assert.InRange(_laptop.Received, 30, 40);
    }

    [Theory, InlineData(1, 0), InlineData(2, 0), InlineData(8, 1)]
    public void Only_a_crowd_moves_a_conversation_to_its_copy(int others, int moves)
    {
        Turn();
        Pause();
        _desk.Peer.Load.OtherSessions = others;
        Turn();
        Assert.Equal(moves, _laptop.Read.Count);
    }

    [Fact]
    public void A_replica_that_takes_over_fetches_the_state()
    {
        Turn();
        _desk.Peer.Load.IsLeaving = true;
        Turn();
        Assert.Equal([110], _laptop.Read);
        Assert.Equal(0, _laptop.Sessions);
    }

    [Fact]
    public void A_replica_that_stops_within_an_answer_keeps_the_session_until_its_state_is_fetched()
    {
        _desk.OnAsked = _ => _desk.IsDead = _desk is { Peer.Load.IsLeaving: true, Sessions: 0 };
        Turn(reading: count =>
        {
            _desk.Peer.Load.IsLeaving = true;
            Assert.True(count < 5 || _desk.Sessions == 0);
        });
        Assert.InRange(Assert.Single(_laptop.Read), 11, 12);
    }

    [Fact]
    public void Over_a_link_that_was_measured_as_slow_it_reads_instead()
    {
        _desk.Way = _laptop.Way = TimeSpan.FromMilliseconds(300);
        Turn();
        Pause();
        (_laptop.Peer.Load.IsLeaving, _text) = (true, ToyPool.Prompt(2, 920));
        Turn();
        (_desk.Peer.Load.IsLeaving, _laptop.Peer.Load.IsLeaving) = (true, false);
        _desk.Asked.Clear();
        Turn();
        Assert.Equal([1110], _laptop.Read);
        Assert.Equal([StateAction.List], _desk.Asked.Distinct());
    }

    [Theory, InlineData(StateAction.List), InlineData(StateAction.Has), InlineData(StateAction.Read), InlineData(StateAction.Write)]
    public void A_fetch_that_hangs_ends_with_a_reading(StateAction action)
    {
        Turn();
        var start = _pool.Time.Elapsed;
        _desk.HangsAt = _laptop.HangsAt = action;
        _desk.Peer.Load.IsLeaving = true;
        Turn();
        Assert.Equal([1110], _laptop.Read);
        Assert.InRange((_pool.Time.Elapsed - start).TotalSeconds, 11, 23);
    }

    [Fact]
    public void If_a_replica_has_no_room_the_next_gets_the_copy()
    {
        var attic = new SavingReplica("attic", _pool.Time);
        _pool.Put(attic.Connect());
        _laptop.IsFull = true;
        Turn();
        Pause();
        Assert.Equal(10, attic.Received);
    }

    [Fact]
    public void After_a_restart_a_prompt_finds_the_replica_that_has_saved_it()
    {
        _pool.Set(_laptop.Peer);
        Turn();
        Pause();
        Assert.Empty(_laptop.Asked);
        _pool.Set(_desk.Connect(), _laptop.Connect());
        Turn();
        Assert.Equal([1010, 110], _laptop.Read);
    }

    [Theory, InlineData(false, true), InlineData(true, false)]
    public void Untrusted_machines_and_replicas_without_saved_states_neither_get_nor_give(bool isOwn, bool shares)
    {
        _pool.Set(_desk.Peer, _laptop.Connect(isOwn, shares));
        Turn();
        Pause();
        (_desk.Peer.Load.IsLeaving, _text) = (true, ToyPool.Prompt(2, 920));
        Turn();
        (_desk.Peer.Load.IsLeaving, _laptop.Peer.Load.IsLeaving) = (false, true);
        Turn();
        Pause();
        Assert.Equal((0, 1, 1110), (_laptop.Asked.Count, _laptop.Read.Count, _desk.Read[^1]));
    }

    [Fact]
    public void A_users_conversation_is_copied_for_that_user_alone()
    {
        var start = _text;
        Turn(request => request with { Scope = new(7, 200) });
        Pause();
        _desk.IsDead = true;
        Turn(request => request with { Scope = new(7, 200) });
        _text = start;
        Turn(request => request with { Scope = new(9, 200) });
        Assert.Equal([start.Length + 190 - 1000, start.Length + 90 - 200], _laptop.Read);
    }

    [Theory, InlineData(CacheKind.InMemory, 650, 0), InlineData(CacheKind.PublicSaved, 500, 0), InlineData(CacheKind.PublicSaved, 650, 650)]
    public void Only_what_may_be_saved_is_named_and_copied(CacheKind kind, int privateFrom, int named)
    {
        var longest = 0;
        _desk.OnAsked = _laptop.OnAsked = step => longest = Math.Max(longest, step.Text.Length);
        Turn(request => request with { Scope = new(7, privateFrom, kind) });
        Pause();
        Assert.Equal((named, named / 100), (longest, _laptop.Received));
    }

    [Fact]
    public void A_halt_stops_a_copy_within_a_block()
    {
        Turn();
        _desk.OnAsked = step => _pool.IsHalted |= step.Part == 3;
        Pause();
        Assert.Equal((true, 0), (_pool.IsHalted, _laptop.Received));
    }

    [Fact]
    public void An_expert_with_its_own_markup_gets_a_copy_too()
    {
        _desk.IsInstant = true;   // a translated step that waits leaves virtual time
        Turn(request => request with { OwnPrompts = new Markup([1, 2, 3, .. _text]) });
        Pause();
        Assert.Equal(10, _laptop.Received);
    }

    private void Turn(Func<GenerationRequest, GenerationRequest>? change = null, Action<int>? reading = null)
    {
        var request = ToyPool.Request(_text = [.. _text, .. ToyPool.Prompt(_text.Length, 90)], tokens: 10);
        _text = [.. _text, .. _pool.Ask(change?.Invoke(request) ?? request, reading).Select(token => token.Token)];
    }

    private void Pause() => _pool.Time.RunUntil(_pool.Time.Elapsed + TimeSpan.FromMinutes(1));

    private sealed class Markup(int[] tokens) : IOwnPrompts
    {
        public OwnPrompt? Of(ExpertPeer expert) => new(tokens, [], 0);
    }
}
