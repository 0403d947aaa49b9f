using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Features.Requests.Measuring;
using Mesh.Simulation.Experts;
using Microsoft.Extensions.Time.Testing;

namespace Router.Api.Tests.Features.Requests;

public sealed class AbsenceWatchTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ExpertPeer _laptop = Replica("laptop"), _desk = Replica("desk");
    private readonly AbsenceWatch _watch;

    public AbsenceWatchTests()
    {
        _watch = new(_time);
        _watch.OnAsked(_laptop, 0);
    }

    [Fact]
    public void A_takeover_waits_from_the_last_sign_of_life_and_not_for_the_prompt_before_it()
    {
        Pass(60);
        FallSilent(3);
        _watch.OnAsked(_desk, 0);
        Write(_desk, 30);
        Assert.Equal([new(_laptop, _desk, false, 0, TimeSpan.FromSeconds(3))], _watch.Gaps);
    }

    [Fact]
    public void A_replica_that_comes_back_was_waited_for_once()
    {
        Write(_laptop, 1);
        FallSilent(5);
        _laptop.Load.IsSilent = false;
        Write(_laptop, 1);
        Write(_laptop, 4);
        Assert.Equal([new(_laptop, null, false, 1, TimeSpan.FromSeconds(5))], _watch.Gaps);
    }

    [Fact]
    public void A_client_that_gives_up_has_waited_for_the_absent_machine()
    {
        Write(_laptop, 1);
        FallSilent(7);
        _watch.End(peer => peer.Load.IsSilent, wasWaiting: true);
        Assert.Equal(TimeSpan.FromSeconds(7), Assert.Single(_watch.Gaps).Waited);
    }

    [Fact]
    public void A_replica_that_says_it_leaves_hands_over_as_planned()
    {
        Write(_laptop, 1);
        _laptop.Load.IsLeaving = true;
        _watch.OnAsked(_desk, 0);
        Assert.Equal([new(_laptop, _desk, true, 1, TimeSpan.Zero)], _watch.Gaps);
    }

    [Fact]
    public void A_full_replica_slow_tokens_a_pause_and_a_new_part_are_no_absence()
    {
        _watch.OnAsked(_desk, 0);
        Write(_desk, 30);
        _watch.OnAsked(_desk, 0);
        Write(_desk, 30);
        _watch.OnAsked(_laptop, 1);
        Write(_laptop, 30);
        _watch.End(peer => peer.Load.IsSilent, wasWaiting: false);
        Assert.Empty(_watch.Gaps);
    }

    [Fact]
    public void Tokens_allocate_nothing()
    {
        var watch = new AbsenceWatch(TimeProvider.System);
        watch.OnAsked(_laptop, 0);
        long before = 0;
        for (var i = 0; i < 1000; i++)
        {
            watch.OnRound(1);
            watch.OnWritten(_laptop);
            before = i == 0 ? GC.GetAllocatedBytesForCurrentThread() : before;
        }
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    private static ExpertPeer Replica(string name)
    {
        var toy = new ToyExpert(ExpertId.Parse(name), new(8, 1));
        return new(toy.Card, toy) { Id = ExpertId.Parse("smol") };
    }

    private void Pass(double seconds) => _time.Advance(TimeSpan.FromSeconds(seconds));

    private void Write(ExpertPeer replica, double seconds)
    {
        Pass(seconds);
        _watch.OnRound(1);
        _watch.OnWritten(replica);
    }

    private void FallSilent(double seconds)
    {
        var since = _time.GetTimestamp();
        Pass(seconds);
        (_laptop.Load.IsSilent, _laptop.Load.LastSilence) = (true, new(since, _time.GetTimestamp()));
    }
}
