using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Household;

[Trait("Suite", "Full")]
public sealed class DeletedPromptsTests : IAsyncLifetime
{
    private readonly HomeAndLaptop _house = new();

    private string[] AtHome => BlocksIn(_house.Desk.Data);

    private string[] OnLaptop => BlocksIn(Path.Combine(_house.Laptop.Data, "joined"));

    public Task InitializeAsync()
    {
        // A small model has a prompt cache only where its sessions share their cells.
        foreach (var computer in new[] { _house.Desk, _house.Laptop })
            computer.Set("Mesh__Inference__CacheBytes=16777216");
        return _house.InitializeAsync();
    }

    public Task DisposeAsync() => _house.DisposeAsync();

    [Fact]
    public async Task A_laptop_that_was_away_deletes_what_it_saved_for_a_user_who_was_joined_and_deleted()
    {
        await _house.KillHomeAsync();
        Assert.StartsWith("200 alone", await AskAsync(_house.Laptop));
        await _house.Laptop.RunAsync("down");
        await _house.Machine.EndsAsync(0);
        Assert.NotEmpty(OnLaptop);

        await _house.StartHomeAsync();
        Assert.StartsWith("200 mesh", await AskAsync(_house.Desk));
        await Eventually.HoldsAsync(() => AtHome.Length > 0, "the home has saved the prompt");
        await _house.Desk.RunAsync("users", "join", "sam", "local", "--yes");
        Assert.Contains("saved prompts 1", await _house.Desk.RunAsync("users", "delete", "local", "--yes"));
        Assert.Empty(AtHome);
        Assert.Contains("\"cached_tokens\":0", await AskAsync(_house.Desk));
        await Eventually.HoldsAsync(() => AtHome.Length > 0, "the home has saved the prompt again");

        await _house.KillHomeAsync();
        await _house.StartHomeAsync();
        _house.Laptop.Start("join");
        await Eventually.HoldsAsync(() => OnLaptop.Length == 0, "the laptop has deleted the prompt", Running.Limit);
        Assert.NotEmpty(AtHome);
    }

    private static Task<string> AskAsync(HomeComputer computer) =>
        computer.AskAsync("/v1/completions", new { model = "adder", prompt = Enumerable.Range(50, 200), max_tokens = 1 });

    private static string[] BlocksIn(string data) =>
        Path.Combine(data, "anchors") is var folder && Directory.Exists(folder) ? Directory.GetFiles(folder, "*.block") : [];
}
