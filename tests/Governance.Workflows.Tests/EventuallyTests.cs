using Mesh.Testing;

namespace Governance.Workflows.Tests;

public sealed class EventuallyTests
{
    private int _asked;

    [Fact]
    public async Task A_wait_that_runs_out_names_its_condition_and_what_it_saw()
    {
        var fault = await Assert.ThrowsAsync<TimeoutException>(() => Eventually.HoldsAsync(() => _asked > 0, limit: TimeSpan.Zero, seen: () => "Nobody asked."));
        Assert.EndsWith("this is still not so: () => _asked > 0. Nobody asked.", fault.Message);
    }

    [Fact]
    public async Task Only_the_named_exceptions_count_as_a_no()
    {
        await Assert.ThrowsAsync<IOException>(() => Eventually.HoldsAsync(ThirdTimeAsync));
        await Eventually.HoldsAsync(ThirdTimeAsync, notYet: fault => fault is IOException);
        Assert.Equal(3, _asked);

        Task<bool> ThirdTimeAsync() => ++_asked < 3 ? throw new IOException() : Task.FromResult(true);
    }
}
