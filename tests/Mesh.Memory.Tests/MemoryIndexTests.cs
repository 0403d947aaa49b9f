namespace Mesh.Memory.Tests;

public sealed class MemoryIndexTests
{
    private readonly MemoryIndex _index = new();

    [Fact]
    public async Task A_memory_is_found_in_its_scope_until_it_is_removed()
    {
        Add("billing");
        Assert.Equal(["billing"], await FindAsync(About("billing")));
        Assert.Empty(await _index.FindAsync(["bob"], About("billing"), default));
        Assert.Empty(_index.Replaces("bob", About("billing"), "Port 2."));
        _index.Remove("ann", "billing");
        Assert.Empty(await FindAsync(About("billing")));
    }

    [Fact]
    public async Task The_earlier_scope_wins()
    {
        Add("billing");
        _index.Add("shared", "newer", About("billing"), "Port 2.");
        Assert.Equal(["billing"], await FindAsync(About("billing")));
    }

    [Fact]
    public async Task A_newer_value_hides_one_that_it_could_not_replace()
    {
        _index.Add("ann", "1", About("backup"), "The backup service listens on port 1.");
        _index.Add("ann", "2", "What port number has backup?", "The backup service listens on port 2.");
        Assert.Equal(["2"], await FindAsync(About("backup")));
    }

    [Fact]
    public async Task Each_question_of_a_long_message_gets_its_memory()
    {
        Array.ForEach(["billing", "search", "backup"], Add);
        var story = string.Concat(Enumerable.Repeat("Our firewall broke 3 times. ", 2000));
        Assert.Equal(["billing", "search"], (await FindAsync($"{story} What's the port of billing, and which port does search listen on? Thanks!")).Order());
    }

    [Fact]
    public async Task Memories_of_one_template_are_told_apart_while_others_come_and_go() => await Parallel.ForAsync(0, 300, async (i, _) =>
    {
        Add($"n{i}");
        Assert.Equal([$"n{i}"], await FindAsync($"What's the port of n{i}?"));
        if (i % 2 == 0)
            _index.Remove("ann", $"n{i}");
        Assert.Equal(i % 2, (await FindAsync(About($"n{i}"))).Length);
    });

    [Fact]
    public async Task Any_text_finds_itself()
    {
        var (random, pieces) = (new Random(1), "how much|what|is |the |our |in | | |?|. |\n|'s|-|7|lamp |Ann |哪|の|\ud83d|\0|é|not |please ".Split('|'));
        for (var i = 0; i < 500; i++)
        {
            var text = string.Concat(random.GetItems(pieces, random.Next(9)));
            _index.Add("ann", $"{i % 40}", text, text);
            Assert.Contains($"{i % 40}", _index.Replaces("ann", text, ""));
            Assert.NotEmpty(await FindAsync(text));
        }
    }

    private static string About(string name) => $"Which port does the {name} service listen on?";

    private void Add(string name) => _index.Add("ann", name, About(name), $"The {name} service listens on port 1.");

    private async Task<string[]> FindAsync(string message) => [.. (await _index.FindAsync(["ann", "shared"], message, default)).Select(hit => hit.Id)];
}
