using Mesh.Ledger.Leases;
using Mesh.Runner.Http;
using Mesh.Testing.Governance;
using Microsoft.Extensions.Time.Testing;

namespace Expert.Worker.Tests.Streams;

/// <summary>A stream of a joined machine whose lease has lapsed while it was idle.</summary>
public sealed class LeasedInputTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private readonly FakeNode _node = new() { NeedsLease = true, Lease = LeaseState.Lost };
    private readonly FakeTimeProvider _time = new();
    private readonly OnDemandLease _lease;
    private readonly LeasedInput _input;
    private bool _isBusy, _isCut;

    public LeasedInputTests()
    {
        _lease = new(_node, _time);
        _input = new(new MemoryStream([1]), _lease, () => _isBusy, () => _isCut = true);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_step_waits_for_a_head_and_the_next_lapse_cuts_only_a_busy_stream(bool isBusy)
    {
        var reading = ReadAsync();
        Assert.False(reading.IsCompleted);
        _node.Lease = LeaseState.Held;
        Assert.Equal((1, 0), (await reading, await ReadAsync()));

        _isBusy = isBusy;
        _node.Lease = LeaseState.Lost;
        Assert.Equal((isBusy, isBusy), (_isCut, _lease.IsMissed));
    }

    [Fact]
    public async Task Without_a_head_no_step_begins_and_the_lease_counts_as_missed_until_one_comes()
    {
        var reading = ReadAsync();
        _time.Advance(OnDemandLease.Timeout);
        await Assert.ThrowsAsync<IOException>(() => reading);
        Assert.True(_isCut && _lease.IsMissed);

        _node.Lease = LeaseState.Held;
        _node.Lease = LeaseState.Lost;
        Assert.False(_lease.IsMissed);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task After_a_rest_a_step_does_not_begin_under_a_lease_that_is_about_to_end(bool lapses)
    {
        _node.Lease = LeaseState.Held;
        _node.Renew(TimeSpan.FromMilliseconds(5));
        var reading = ReadAsync();
        Assert.False(reading.IsCompleted);
        if (lapses)
            _node.Lease = LeaseState.Lost;
        _node.Renew(TimeSpan.FromSeconds(3));
        _node.Lease = LeaseState.Held;
        Assert.Equal((1, false), (await reading, _isCut));
    }

    [Fact]
    public async Task No_step_waits_under_a_fresh_lease_or_within_an_answer()
    {
        _node.Lease = LeaseState.Held;
        _node.Renew(TimeSpan.FromSeconds(2));
        Assert.NotNull(await _lease.WaitAsync(default).AsTask().WaitAsync(Limit));
        _node.Renew(TimeSpan.FromMilliseconds(500));
        Assert.Equal(1, await ReadAsync());
    }

    [Fact]
    public async Task A_halt_cuts_an_idle_stream()
    {
        _node.Lease = LeaseState.Held;
        Assert.Equal((1, 0), (await ReadAsync(), await ReadAsync()));
        await _node.HaltAsync("stop", CancellationToken.None);
        Assert.True(_isCut);
    }

    public void Dispose() => _input.Dispose();

    private Task<int> ReadAsync() => _input.ReadAsync(new byte[1]).AsTask().WaitAsync(Limit);
}
