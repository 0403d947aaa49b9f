using Microsoft.Extensions.Time.Testing;
using ServiceDefaults;

namespace Router.Api.Tests.Workers;

public sealed class SidecarDeadlineTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);
    private readonly FakeTimeProvider _time = new();

    private SidecarDeadline Deadline => new(Limit, _time, fault => new IOException("The store does not answer.", fault));

    [Fact]
    public async Task A_call_that_misses_its_deadline_fails_as_the_store_says()
    {
        var call = Deadline.RunAsync(token => Task.Delay(Timeout.Infinite, token), default);
        _time.Advance(Limit);
        await Assert.ThrowsAsync<IOException>(() => call);
    }

    [Fact]
    public async Task A_caller_that_gives_up_is_no_failure_of_the_store() =>
        await Assert.ThrowsAsync<OperationCanceledException>(() => Deadline.RunAsync(_ => Task.FromException(new InvalidOperationException()), new(canceled: true)));
}
