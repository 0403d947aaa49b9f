using Mesh.Hosting.Starting;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Hosting.Tests.Starting;

public sealed class LateStartTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task Services_that_never_come_up_do_not_hold_the_others_back()
    {
        var late = LateStart.WaitAsync(limit => new TaskCompletionSource<int[]>().Task.WaitAsync(limit), _time, default);
        _time.Advance(LateStart.Limit);
        await late.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task A_slow_start_leaves_the_first_answers_their_time()
    {
        CancellationToken limit = default;
        var late = LateStart.WaitAsync(token =>
        {
            limit = token;
            _time.Advance(LateStart.Limit - TimeSpan.FromMilliseconds(1));
            return Task.FromResult<int[]>([Environment.ProcessId]);
        }, _time, default);
        _time.Advance(TimeSpan.FromMilliseconds(2));
        Assert.False(limit.IsCancellationRequested);
        _time.Advance(LateStart.Limit);
        await late.WaitAsync(TimeSpan.FromMinutes(1));
    }
}
