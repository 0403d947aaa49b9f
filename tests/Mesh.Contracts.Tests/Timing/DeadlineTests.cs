using Mesh.Contracts.Timing;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Contracts.Tests.Timing;

public sealed class DeadlineTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void It_passes_after_its_time_which_can_start_again()
    {
        using var deadline = new Deadline(Limit, _time, CancellationToken.None);
        _time.Advance(Limit * 0.9);
        deadline.Set(Limit);
        _time.Advance(Limit * 0.9);
        Assert.False(deadline.Token.IsCancellationRequested);
        _time.Advance(Limit * 0.1);
        Assert.True(deadline is { HasPassed: true, Token.IsCancellationRequested: true });
    }

    [Theory, InlineData("caller"), InlineData("other"), InlineData("owner")]
    public async Task A_cancellation_is_no_timeout(string by)
    {
        using CancellationTokenSource caller = new(), other = new();
        using var deadline = new Deadline(Limit, _time, caller.Token, other.Token);
        await (by == "caller" ? caller.CancelAsync() : by == "other" ? other.CancelAsync() : deadline.CancelAsync());
        Assert.True(deadline is { HasPassed: false, Token.IsCancellationRequested: true });
    }

    [Fact]
    public void A_caller_that_has_cancelled_hides_the_timeout()
    {
        using var deadline = new Deadline(Limit, _time, new(canceled: true));
        _time.Advance(Limit);
        Assert.False(deadline.HasPassed);
    }
}
