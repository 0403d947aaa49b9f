using Mesh.Tunnels;

namespace Expert.Worker.Tests.Tunnels;

public sealed class MachineFeedTests
{
    [Fact]
    public void A_reader_gets_only_the_last_change_of_each_machine_that_is_new_to_it()
    {
        var feed = new MachineFeed();
        foreach (var number in Enumerable.Range(0, 1000))
            feed.Add($"m{number}", isConnected: true);
        var page = feed.Read(0, limit: 600);
        var rest = feed.Read(page.Position);
        Assert.Equal((600, 400, "m600"), (page.Connected.Count, rest.Connected.Count, rest.Connected[0]));

        var next = feed.After(rest.Position);
        Assert.False(next.IsCompleted);
        feed.Add("m1", isConnected: false);
        feed.Add("m2", isConnected: false);
        feed.Add("m1", isConnected: true);
        var changes = feed.Read(rest.Position);
        Assert.True(next.IsCompleted);
        Assert.Equal(("m1", "m2"), (changes.Connected.Single(), changes.Gone.Single()));
    }
}
