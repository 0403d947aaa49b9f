using System.Net.Http.Json;
using System.Text.RegularExpressions;
using Mesh.Testing;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Owner;

/// <summary>The command, the page and the real governance service.</summary>
[Trait("Suite", "Full")]
public sealed class UndoTests(Browser browser, ServedMesh mesh) : ConsoleTest(browser), IClassFixture<ServedMesh>
{
    [SkippableFact]
    public async Task The_command_and_the_page_undo_one_change_and_keep_the_later_one()
    {
        var page = await SignInAsync();
        var first = await PassAsync("rate-limit", "5000", "--for", "terminal");
        var second = await PassAsync("rate-limit", "6000", "--for", "terminal");
        var later = await PassAsync("rate-limit", "90000");
        await Row(page, first).GetByText("Roll back…").ClickAsync();
        await Expect(Row(page, first)).ToContainTextAsync($"The later change {second[..8]} has set the same values.");
        await Expect(Button(page, "Roll back now")).ToHaveCountAsync(0);

        var rollback = HashIn(await mesh.RunAsync("propose", "rollback", second[..8], "--reason", "Too high"));
        Assert.Contains("from 6000 a minute to 5000 a minute", await mesh.RunAsync("approve", rollback, "--yes"));
        await mesh.RunAsync("show", rollback, "--wait");
        await Expect(Row(page, second)).ToContainTextAsync($"Rolled back by {rollback[..8]}.");
        await Expect(Row(page, rollback).Locator("h4")).ToContainTextAsync($" requests per minute” ({second[..8]})");

        await Row(page, rollback).GetByText("Roll back…").ClickAsync();
        await Expect(Row(page, rollback)).ToContainTextAsync("from 5000 a minute to 6000 a minute");
        await LookAsync(page, "rollback", Button(page, "Roll back now"));
        await Button(page, "Roll back now").ClickAsync();
        await Expect(Row(page, rollback)).ToContainTextAsync("Rolled back by");
        using var client = Client();
        Assert.Contains("""{"name":"terminal","per_minute":6000}],"rate_limit":90000""",
            await client.GetStringAsync("governance/configuration"));
        await Expect(Row(page, later).GetByText("Roll back…")).ToBeVisibleAsync();
        Assert.Contains("Verified", await mesh.RunAsync("ledger", "verify"));
    }

    [SkippableFact]
    public async Task A_halt_says_what_it_will_undo_and_then_what_it_undid_and_kept()
    {
        var page = await SignInAsync();
        var tuned = (await PassAsync("model", "code", "--keep-alive", "10m"))[..8] + ": The keep-alive of code is set to 600 seconds.";
        var limit = (await PassAsync("rate-limit", "80000"))[..8] + ": The rate limit";
        await page.Locator("#halt").ClickAsync();
        await Expect(page.Locator("#halt-plan")).ToContainTextAsync($"Will undo {tuned}Will keep {limit}");
        await LookAsync(page, "halt-plan", page.Locator("#halt-plan"));
        await Button(page, "Do not halt").ClickAsync();

        Assert.Matches($"(Is undoing|Undid) {tuned}\n(Keeps|Kept) {limit}",
            await mesh.RunAsync("halt", "--yes", "--reason", "It insults people."));
        await Expect(page.Locator("#halt-effect")).ToContainTextAsync($"Undid {tuned}Kept {limit}");
        await LookAsync(page, "halt-effect", page.Locator("#halt-effect"));
        using var client = Client();
        using var refused = await client.PostAsJsonAsync("v1/completions", new { prompt = "Hello" });
        Assert.Contains("It insults people.", await refused.Content.ReadAsStringAsync());
        Assert.Contains($"Undid {tuned}\nKept {limit}", await mesh.RunAsync("resume", "--yes", "--reason", "Mended"));
    }

    [SkippableFact]
    public async Task A_model_that_a_vote_has_created_is_told_in_sentences_and_rolled_back()
    {
        var page = await SignInAsync();
        var file = Path.Combine(Data, "Modelfile");
        await File.WriteAllTextAsync(file, "FROM code\nSYSTEM Say arr.\nPARAMETER top_k 3");
        await mesh.RunAsync("api-keys", "role", "terminal", "admin");
        var created = await PassAsync("create", "pirate", "-f", file);
        await Expect(Row(page, created)).ToContainTextAsync("Its system prompt is: Say arr.");
        await Eventually.HoldsAsync(async () => (await mesh.RunAsync("list")).Contains("pirate"), "the mesh lists the model");

        await PassAsync("rollback", created[..8]);
        await Eventually.HoldsAsync(async () => !(await mesh.RunAsync("list")).Contains("pirate"), "the model has gone");
    }

    private static ILocator Row(IPage page, string hash) => page.Locator($"#history [data-proposal='{hash}']");

    private static string HashIn(string said) => Regex.Match(said, "^[0-9a-f]{64}$", RegexOptions.Multiline).Value;

    private static async Task LookAsync(IPage page, string name, ILocator part)
    {
        await CheckAsync(page, name);
        foreach (var width in (int[])[390, 1400])
        {
            await page.SetViewportSizeAsync(width, 900);
            await part.ScrollIntoViewIfNeededAsync();
            await Screenshots.TakeAsync(page, $"{name}-{width}");
        }
    }

    private HttpClient Client() =>
        new() { BaseAddress = mesh.Address, DefaultRequestHeaders = { Authorization = new("Bearer", mesh.Variables["MESH_API_KEY"]) } };

    private async Task<string> PassAsync(params string[] change)
    {
        var hash = HashIn(await mesh.RunAsync(["propose", .. change, "--reason", "A try"]));
        await mesh.RunAsync("approve", hash, "--yes");
        await mesh.RunAsync("show", hash, "--wait");
        return hash;
    }

    private async Task<IPage> SignInAsync()
    {
        Forget("Failed to load resource");
        var page = await OpenAsync(width: 1400, height: 900, address: await mesh.LinkAsync());
        await Expect(page.Locator("body[data-owner]")).ToBeVisibleAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Governance" }).ClickAsync();
        await Button(page, "Show details").ClickAsync();
        return page;
    }
}
