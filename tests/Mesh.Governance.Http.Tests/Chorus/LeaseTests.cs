using Mesh.Ledger.Leases;
using Mesh.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Governance.Http.Tests.Chorus;

/// <summary>Heads come over HTTP; time is the test's.</summary>
public sealed class LeaseTests : IDisposable
{
    private readonly TemporaryFolder _data = new();
    private readonly TestMesh _mesh = new TestMesh().Append();
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000));

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task Under_halt_streams_end_when_heads_stop_and_may_begin_when_they_come()
    {
        await using var host = await NodeHost.StartGovernedAsync(_data, _mesh, _clock, settings: "Mesh:Governance:OnLeaseLost=halt");
        Assert.True(host.Node is { Lease: LeaseState.Lost, MaySpeak: false, MayChange: false, Halted.IsCancellationRequested: true, IsHalted: false });
        await HearAsync(host);
        Assert.True(host.Node is { Lease: LeaseState.Held, MaySpeak: true, MayChange: true });
        var stream = host.Node.Halted;
        _clock.Advance(TimeSpan.FromSeconds(3));
        await HearAsync(host);
        _clock.Advance(TimeSpan.FromSeconds(3));
        Assert.False(stream.IsCancellationRequested);
        var revision = host.Node.Revision;
        _clock.Advance(TimeSpan.FromSeconds(2));   // five seconds after the last head
        Assert.True(stream.IsCancellationRequested);
        Assert.True(host.Node is { Lease: LeaseState.Lost, MaySpeak: false } && host.Node.Revision > revision);
        var status = await host.Client.StatusAsync(host.Url, NodeHost.Soon);
        Assert.Equal((LeaseState.Lost, 0, false), (status.Lease, status.LeaseRemainingMs, status.Halted));
        await HearAsync(host);
        Assert.True(host.Node is { Lease: LeaseState.Held, MaySpeak: true, Halted.IsCancellationRequested: false });
    }

    [Fact]
    public async Task A_lease_that_ends_while_it_is_looked_at_is_published_too()
    {
        var clock = new JumpingClock();
        await using var host = await NodeHost.StartGovernedAsync(_data, _mesh, clock, settings: "Mesh:Governance:OnLeaseLost=halt");
        for (var reading = 1; reading <= 12; reading++)
        {
            await host.Client.TellAsync(host.Url, new(_mesh.Cosigned(clock.GetUtcNow(), _mesh.One, _mesh.Two).ToString(), [], [], 1), NodeHost.Soon);
            var stream = host.Node.Halted;
            Assert.False(stream.IsCancellationRequested);
            clock.JumpAt(reading);
            for (var looks = 0; looks < 5; looks++)
                clock.Advance(TimeSpan.FromSeconds(1.25));
            Assert.True(stream.IsCancellationRequested, $"It was lost at reading {reading} of the clock, and nobody was told.");
        }
    }

    [Fact]
    public async Task Otherwise_answers_go_on_and_nothing_changes()
    {
        await using var host = await NodeHost.StartGovernedAsync(_data, _mesh, _clock);
        await HearAsync(host);
        var stream = host.Node.Halted;
        _clock.Advance(TimeSpan.FromSeconds(5));
        Assert.True(host.Node is { Lease: LeaseState.Lost, MaySpeak: true, MayChange: false });
        Assert.False(stream.IsCancellationRequested);
    }

    [Fact]
    public async Task A_change_waits_for_a_lease_that_was_just_lost_and_not_for_one_that_is_long_gone()
    {
        await using var host = await NodeHost.StartGovernedAsync(_data, _mesh, _clock);
        await HearAsync(host);
        Assert.True(host.Node.WaitForLeaseAsync(NodeHost.Soon).IsCompletedSuccessfully);
        _clock.Advance(TimeSpan.FromSeconds(6));
        var waiting = host.Node.WaitForLeaseAsync(NodeHost.Soon);
        Assert.False(waiting.IsCompleted);
        await HearAsync(host);
        await waiting;
        Assert.True(host.Node.MayChange);

        _clock.Advance(TimeSpan.FromSeconds(6));
        waiting = host.Node.WaitForLeaseAsync(NodeHost.Soon);
        _clock.Advance(TimeSpan.FromSeconds(10));
        await waiting;
        Assert.False(host.Node.MayChange);
        Assert.True(host.Node.WaitForLeaseAsync(NodeHost.Soon).IsCompletedSuccessfully);
    }

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public async Task A_change_waits_if_it_comes_while_the_node_notices_the_loss(int reading)
    {
        var clock = new InterruptedClock(_clock);
        await using var host = await NodeHost.StartGovernedAsync(_data, _mesh, clock);
        // The lease is held for longer than a change waits.
        for (var head = 0; head < 5; head++)
        {
            _clock.Advance(TimeSpan.FromSeconds(3));
            await HearAsync(host);
        }
        Task? waiting = null;
        clock.Interrupt(reading, () => waiting = host.Node.WaitForLeaseAsync(NodeHost.Soon));
        _clock.Advance(TimeSpan.FromSeconds(6));
        Assert.NotNull(waiting);
        Assert.False(waiting.IsCompleted);
        await HearAsync(host);
        await waiting;
    }

    [Fact]
    public async Task The_lease_ends_no_halt()
    {
        await using var host = await NodeHost.StartGovernedAsync(_data, _mesh, _clock, settings: "Mesh:Governance:OnLeaseLost=halt");
        await host.Client.HaltAsync(host.Url, _mesh.Halt(TestMesh.Cam).Note.ToString(), NodeHost.Soon);
        await HearAsync(host);
        Assert.True(host.Node is { Lease: LeaseState.Held, MaySpeak: false, MayChange: false, Halted.IsCancellationRequested: true });
    }

    [Fact]
    public async Task A_head_that_is_not_committed_gives_nothing()
    {
        await using var host = await NodeHost.StartGovernedAsync(_data, _mesh, _clock);
        Assert.Equal((403, "not_committed"), await Refused(host, _mesh.Cosigned(_clock.GetUtcNow(), _mesh.One).ToString()));
        Assert.Equal((403, "not_committed"), await Refused(host, _mesh.Cosigned(_clock.GetUtcNow(), _mesh.One, TestMesh.Key("two", 1)).ToString()));
        Assert.Equal((403, "wrong_signature"), await Refused(host, new TestMesh { Log = TestMesh.Key("mesh/test", 1) }.Append().Cosigned(_clock.GetUtcNow(), _mesh.One, _mesh.Two).ToString()));
        Assert.Equal((400, "invalid_act"), await Refused(host, "head"));
        Assert.Equal(LeaseState.Lost, host.Node.Lease);
        await host.Client.TellAsync(host.Url, new(_mesh.Cosigned(_clock.GetUtcNow() - TimeSpan.FromSeconds(4), _mesh.One, _mesh.Two).ToString(), [], [], 1), NodeHost.Soon);
        Assert.Equal(LeaseState.Lost, host.Node.Lease);   // committed, but four seconds ago
        await HearAsync(host);
        Assert.Equal((409, "forked"), await Refused(host, new TestMesh().Append("other").Cosigned(_clock.GetUtcNow(), _mesh.One, _mesh.Two).ToString()));
        Assert.Equal(LeaseState.Held, host.Node.Lease);
    }

    /// <summary>Set forward between two readings, as a lease may end between them.</summary>
    private sealed class JumpingClock() : FakeTimeProvider(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000))
    {
        private TimeSpan _ahead;
        private int _left;

        public void JumpAt(int reading) => _left = reading;

        public override DateTimeOffset GetUtcNow()
        {
            if (_left > 0 && --_left == 0)
                _ahead += TimeSpan.FromSeconds(10);
            return base.GetUtcNow() + _ahead;
        }
    }

    /// <summary>Does something in the middle of whoever reads a timestamp, as another thread could.</summary>
    private sealed class InterruptedClock(TimeProvider clock) : TimeProvider
    {
        private Action? _interrupt;
        private int _left;

        public override long TimestampFrequency => clock.TimestampFrequency;

        public void Interrupt(int reading, Action interrupt) => (_interrupt, _left) = (interrupt, reading);

        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => clock.CreateTimer(callback, state, dueTime, period);

        public override long GetTimestamp()
        {
            if (_left > 0 && --_left == 0)
                _interrupt!();
            return clock.GetTimestamp();
        }
    }

    private async Task HearAsync(NodeHost host) =>
        await host.Client.TellAsync(host.Url, new(_mesh.Cosigned(_clock.GetUtcNow(), _mesh.One, _mesh.Two).ToString(), [], [], 1), NodeHost.Soon);

    private static async Task<(int, string)> Refused(NodeHost host, string head)
    {
        var refused = await Assert.ThrowsAsync<NodeRefusedException>(() => host.Client.TellAsync(host.Url, new(head, [], [], 1), NodeHost.Soon));
        return (refused.Status, refused.Code);
    }
}
