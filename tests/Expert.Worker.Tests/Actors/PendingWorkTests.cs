using Expert.Worker.Actors;
using Microsoft.Extensions.Time.Testing;

namespace Expert.Worker.Tests.Actors;

public sealed class PendingWorkTests
{
    [Theory, InlineData(0, 1), InlineData(59, 1), InlineData(61, 2)]
    public async Task A_result_is_kept_for_a_minute_from_the_end_of_its_work(int secondsLater, int expectedStarts)
    {
        var (time, slow, starts) = (new FakeTimeProvider(), new TaskCompletionSource<string>(), 0);
        var pending = new PendingWork(TimeSpan.Zero, time);
        Assert.Null(await pending.RunAsync("a", Start));
        time.Advance(TimeSpan.FromSeconds(61));
        slow.SetResult("vectors");
        time.Advance(TimeSpan.FromSeconds(secondsLater));

        Assert.Equal("other", await pending.RunAsync("b", () => Task.FromResult("other")));

        Assert.Equal(("vectors", expectedStarts), (await pending.RunAsync("a", Start), starts));

        Task<string> Start()
        {
            starts++;
            return slow.Task;
        }
    }
}
