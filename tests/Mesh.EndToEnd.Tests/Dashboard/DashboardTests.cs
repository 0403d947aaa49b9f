using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Governance.Operations;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Dashboard;

[Collection(nameof(EmbeddedMesh))]
public sealed class DashboardTests(EmbeddedMesh mesh)
{
    private readonly Rows _rows = new(mesh.App);
    private readonly People _people = new(mesh.Router, mesh.Data);

    [Fact]
    public async Task Each_model_has_a_row_below_the_router_which_links_to_the_console()
    {
        foreach (var expert in await mesh.SettledAsync(Rows.Limit))
            await _rows.ShowsAsync($"model-{expert.Id}", "Running");
        Assert.True(mesh.App.ResourceNotifications.TryGetCurrentState("router", out var router));
        Assert.Equal(router.ResourceId, _rows.PropertyOf("model-arithmetic", "resource.parentName"));
        Assert.Equal($"{mesh.Router.BaseAddress}#chat", _rows.Router.Urls.Single(url => url.DisplayProperties.DisplayName == "Console").Url);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_model_that_is_added_later_shows_why_it_failed_and_goes_when_it_is_removed()
    {
        await _people.ReadyAsync(Rows.Limit);
        var file = Path.Combine(mesh.Data, "broken.gguf");
        // The second time, its hidden row comes back.
        for (var round = 0; round < 2; round++)
        {
            (await mesh.Router.PostAsJsonAsync("/mesh/experts", new { id = "broken", model_path = file })).EnsureSuccessStatusCode();
            try
            {
                await _rows.ShowsAsync("model-broken", "FailedToStart");
                Assert.Contains("is outside the worker's model roots", _rows.PropertyOf("model-broken", "Reason"));
            }
            finally
            {
                (await mesh.Router.DeleteAsync("/mesh/experts/broken")).EnsureSuccessStatusCode();
            }
            await _rows.ShowsAsync("model-broken", null);
        }
    }

    [Theory]
    [InlineData("no-such-model", "'no-such-model' not found"), InlineData("two words", "invalid model name")]
    public Task A_pull_of_a_wrong_name_says_why_it_failed(string name, string cause) => _rows.FailsAsync("pull", name, cause);

    [Fact]
    public async Task The_router_links_to_votes_only_while_they_wait()
    {
        await _people.ReadyAsync(Rows.Limit);
        var open = await OpenAsync();
        var hash = await _people.ProposeAsync("ada", new SetRateLimit(100_000));
        await LinksAsync([.. open, hash]);
        await _people.WithdrawAsync("ada", hash);
        await LinksAsync(open);
    }

    [Fact]
    public async Task A_halt_is_signed_with_its_reason_and_lasts_until_the_resume()
    {
        await _people.ReadyAsync(Rows.Limit);
        await _rows.OffersAsync("pull", "halt");
        Assert.False((await _rows.RunAsync("halt", " ")).Success);
        await _rows.FailsAsync("resume", "too soon", "not halted");

        await _rows.SucceedsAsync("halt", "it miscounts");
        using var refused = await mesh.Router.PostAsJsonAsync("/v1/completions", new { prompt = "Hello" });
        Assert.Equal("mesh_halted", await People.CodeAsync(refused));
        await _rows.OffersAsync("resume");
        await _rows.ShowsAsync("model-arithmetic", "Halted");
        // No two of the three members may end both halts with one order.
        await _people.HaltAsync("ben");

        await _rows.SucceedsAsync("resume", "it counts again");
        Assert.Empty(await _people.HaltsAsync());
        Assert.Contains("ada", Assert.Single(await _people.FindAsync("halt", "miscounts")));
        await _rows.OffersAsync("pull", "halt");
        await _rows.ShowsAsync("model-arithmetic", "Running");
        await mesh.SettledAsync(Rows.Limit);
    }

    /// <summary>Other tests may have left some.</summary>
    private async Task<string[]> OpenAsync() =>
    [
        .. (await mesh.Router.GetFromJsonAsync<JsonElement>("/governance/proposals?status=open")).GetProperty("proposals").EnumerateArray()
            .Select(proposal => proposal.GetProperty("hash").GetString()!),
    ];

    private Task LinksAsync(string[] open) => Eventually.HoldsAsync(() => open switch
    {
        [] => _rows.Votes is null,
        [var one] => _rows.Votes?.Url == $"{mesh.Router.BaseAddress}#governance/{one}",
        _ => _rows.Votes?.DisplayProperties.DisplayName == $"{open.Length} waiting votes",
    }, $"the router links to {open.Length} votes", Rows.Limit, () => $"{_rows.Votes}");
}
