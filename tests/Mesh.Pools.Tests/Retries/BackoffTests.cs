using Mesh.Pools.Retries;

namespace Mesh.Pools.Tests.Retries;

public sealed class BackoffTests
{
    [Theory, InlineData(0, 0), InlineData(1, 1), InlineData(2, 2), InlineData(7, 64), InlineData(8, 80), InlineData(5000, 80)]
    public void Pauses_double_up_to_the_longest(int earlier, double seconds) =>
        Assert.InRange(Backoff.Pause(earlier, TimeSpan.FromSeconds(80)).TotalSeconds, 0.75 * seconds, seconds);

    [Fact]
    public async Task It_calls_until_the_work_is_done_and_stops_at_an_exception()
    {
        var calls = 0;
        await Backoff.UntilAsync(() => Task.FromResult(++calls == 3), TimeSpan.FromMilliseconds(80), TimeProvider.System, default);
        Assert.Equal(3, calls);
        await Assert.ThrowsAsync<IOException>(() => Backoff.UntilAsync(() => throw new IOException(), TimeSpan.FromMilliseconds(80), TimeProvider.System, default));
    }
}
