using Mesh.Platform.Files;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Owner;

[Trait("Suite", "Full")]
public sealed class OwnerPageTests(Browser browser, ServedMesh mesh) : ConsoleTest(browser), IClassFixture<ServedMesh>
{
    [SkippableFact]
    public async Task A_sign_in_survives_a_restart_and_ends_in_all_tabs_at_the_sign_out()
    {
        var link = await mesh.LinkAsync();
        var page = await SignInAsync("keys", link);
        await mesh.RunAsync("down");
        var secret = await page.EvaluateAsync<string>("JSON.parse(localStorage['mesh.owner'])");
        foreach (var file in Directory.GetFiles(mesh.Data, "*", SearchOption.AllDirectories))
            Assert.DoesNotMatch($"{secret}|{link.Fragment[^64..]}", file + BestEffort.Try(() => File.ReadAllText(file)));
        Assert.Empty(await page.Context.CookiesAsync());
        await mesh.LinkAsync();
        await page.ReloadAsync();
        await Expect(page.Locator("#key-list")).ToContainTextAsync("terminal");
        var late = await OpenAsync(address: link);
        await Expect(late.Locator("#owner-notice")).ToContainTextAsync("already used");
        await CheckAsync(late, "a used link");

        Forget("Another page");
        var tab = await page.Context.NewPageAsync();
        await tab.GotoAsync($"{mesh.Address}");
        await Button(tab, "Settings").ClickAsync();
        await Button(tab, "Sign out").ClickAsync();
        await Expect(page.Locator("#sign-in")).ToBeVisibleAsync();
        await tab.CloseAsync();   // it would discard the old secret first
        await page.EvaluateAsync("secret => localStorage['mesh.owner'] = JSON.stringify(secret)", secret);
        await page.ReloadAsync();
        await Expect(page.Locator("#owner-notice")).ToContainTextAsync("has ended");
    }

    [SkippableFact]
    public async Task The_link_goes_to_the_first_browser_that_works()
    {
        var (script, file) = (Path.Combine(Data, "a browser"), Path.Combine(Data, "link"));
        await File.WriteAllTextAsync(script, $"echo \"$1\" > {file}.new && mv {file}.new {file}");
        mesh.Variables["BROWSER"] = $"{Data}/missing:sh \"{script}\" %s";
        var said = await mesh.RunAsync("open");
        await Eventually.HoldsAsync(() => File.Exists(file));
        Assert.Contains((await File.ReadAllLinesAsync(file))[0], said.Split('\n'));
    }

    [SkippableFact]
    public async Task The_owner_applies_approves_rejects_halts_and_resumes_as_the_development_members()
    {
        foreach (var name in (string[])["Approve", "Reject"])
            new ApiKeyFile(mesh.Variables["Mesh__ApiKeysFile"]).Add(name);
        var page = await SignInAsync("governance");
        await page.Locator("#unfold-propose").ClickAsync();
        await page.Locator("#kind").SelectOptionAsync("set_voters");
        await page.Locator("#fields textarea").FillAsync("generalist");
        await page.GetByLabel("Accept a loss").CheckAsync();
        await Button(page, "Apply").ClickAsync();
        await Expect(page.Locator("#sent")).ToContainTextAsync("it has taken effect", new() { Timeout = (float)ServedMesh.Limit.TotalMilliseconds });
        await Expect(page.Locator("#history")).ToContainTextAsync("proposed by ada · ben approved · cleo approved");
        await Expect(page.Locator("#ended .card").First).ToContainTextAsync("This proposal accepts a loss");
        await Expect(page.Locator("#ended .checks table").First).ToContainTextAsync("Right answers");
        await page.Locator("#kind").SelectOptionAsync("tune_models");
        await page.Locator("#fields [name=keep_alive_seconds]").FillAsync("-1");
        foreach (var (field, right) in ((string, string)[])[("expert", "generalist"), ("machines", "worker-1")])
        {
            await page.Locator($"#fields [name={field}]").FillAsync($"{right}x");
            await Button(page, "Apply").ClickAsync();
            await Expect(page.Locator("#propose-failure")).ToContainTextAsync($"'{right}x'");
            await page.Locator($"#fields [name={field}]").FillAsync(right);
        }
        await CheckAsync(page, "the form of a model");
        await Button(page, "Apply").ClickAsync();
        await Expect(page.Locator("#history")).ToContainTextAsync("The keep-alive of generalist is set to no limit.");
        foreach (var (button, outcome) in ((string, string)[])[("Approve", "promoted"), ("Reject", "rejected")])
        {
            await mesh.RunAsync("propose", "revoke-api-key", button, "--why", "Lost",
                "--reason", $"Try {button}", "--as", "agent", "--wait", "false");
            await Button(page, button).ClickAsync();
            await Expect(page.Locator("#ended .card", new() { HasText = $"Try {button}" }).Locator(".badges")).ToContainTextAsync(outcome);
        }
        await page.Locator("#halt").ClickAsync();
        await Button(page, "Halt now").ClickAsync();
        await Expect(page.Locator("#halted")).ToContainTextAsync("by ada");
        await mesh.RunAsync("halt", "--reason", "A second halt", "--as", "ben", "--yes");
        await page.ReloadAsync();
        await Button(page, "Resume the mesh").ClickAsync();
        await Expect(page.Locator("#announce")).ToHaveTextAsync("Resumed.");
        await Expect(page.Locator("#halted")).ToBeHiddenAsync();
        Assert.Contains("Verified", await mesh.RunAsync("ledger", "verify"));
    }

    [SkippableFact]
    public async Task The_owner_invites_confirms_and_revokes_machines_and_removes_a_model()
    {
        var page = await SignInAsync("machines");
        await page.Locator("#invite-name").FillAsync("guest");
        await page.Locator("#invite-now").ClickAsync();
        await Expect(page.Locator("#invited")).ToContainTextAsync("mesh-join-");
        await Button(page, "Open to this network").ClickAsync();
        await Expect(page.Locator("#lan-state")).ToContainTextAsync("mesh join");
        using var folder = new TemporaryFolder();
        await Eventually.AnswersAsync(mesh.TakesKnocksAsync, "the gateway has heard of the switch", ServedMesh.Limit);
        await using var sam = mesh.Join("sam", folder.Path);
        await Eventually.HoldsAsync(
            () => sam.Lines.Any(line => line.Contains("The digits are")), "sam knocks", ServedMesh.Limit, () => string.Join('\n', sam.Lines));
        await page.GetByLabel("Untrusted: sam").ClickAsync();
        await Button(page, "Revoke sam").ClickAsync();
        await Button(page, "Revoke").ClickAsync();
        await Expect(page.Locator("#announce")).ToHaveTextAsync("sam was revoked.");

        await GoAsync(page, "models");
        await Button(page, "Remove arithmetic").ClickAsync();
        await Button(page, "Remove").ClickAsync();
        await Expect(page.Locator("#model-rows [data-id=arithmetic]")).ToHaveCountAsync(0);
    }

    [SkippableFact]
    public async Task The_owner_downloads_a_model_and_removes_it_with_its_file()
    {
        mesh.Hub.Add("acme/Heron-GGUF", "heron-Q8_0.gguf", await File.ReadAllBytesAsync(Checkout.Model("unix")));
        var page = await SignInAsync("models");
        await page.Locator("#hub-name").FillAsync("acme/Heron-GGUF");
        await Button(page, "Add").ClickAsync();
        var row = page.Locator("#model-rows tr", new() { HasText = "heron" });
        await Expect(row).ToContainTextAsync("parameters");
        Assert.NotEmpty(Downloads());
        await row.Locator(".remove").ClickAsync();
        await Button(page, "Remove").ClickAsync();
        await Expect(page.Locator("#announce")).ToContainTextAsync("Removed");
        await Expect(row).ToHaveCountAsync(0);
        Assert.Empty(Downloads());

        string[] Downloads() => Directory.GetFiles(mesh.Variables["HF_HOME"], "*.gguf", SearchOption.AllDirectories);
    }

    [SkippableFact]
    public async Task A_new_key_gives_a_phone_its_own_memories_and_nothing_of_the_owners()
    {
        var page = await SignInAsync("memories");
        await AddMemoryAsync(page, "Who waters the ferns?", "Ines does.");
        await GoAsync(page, "keys");
        await page.Locator("#add-key input").FillAsync("ann");
        await Button(page, "Create key").ClickAsync();
        var (key, network) = (await page.Locator("#new-key code").InnerTextAsync(), $"http://{Browser.InsecureHost}:{mesh.Address.Port}/");
        var phone = await OpenAsync(width: 390, address: new($"{network}#key={key}"));
        await GoAsync(phone, (await mesh.LinkAsync()).Fragment[1..]);
        await Expect(phone.Locator("#owner-notice")).ToContainTextAsync("only at localhost");
        await Button(phone, "Dismiss").ClickAsync();
        await GoAsync(phone, "memories");
        await AddMemoryAsync(phone, "Where is <b>the boat</b>?", "At the north pier.");
        await AddMemoryAsync(phone, "When is the concert?", "On Friday.");
        await Button(phone, "Edit: When is the concert?").ClickAsync();
        await phone.Locator("#memory-list textarea").First.FillAsync("Which day do we bake?");
        await Button(phone, "Save memory").ClickAsync();
        await Expect(phone.Locator("#memory-list strong")).ToHaveTextAsync(["Which day do we bake?", "Where is <b>the boat</b>?"]);
        await phone.Locator("#memory-search").FillAsync("PIER");
        await Expect(phone.Locator("#memory-list li")).ToHaveCountAsync(1);
        await Button(phone, "Delete: Where is <b>the boat</b>?").ClickAsync();
        await Button(phone, "Delete").ClickAsync();
        await Expect(phone.Locator("#memories")).ToContainTextAsync("No memory matches.");

        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { DefaultRequestHeaders = { Host = "localhost" } };
        client.DefaultRequestHeaders.Add("x-mesh-owner", await page.EvaluateAsync<string>("JSON.parse(localStorage['mesh.owner'])"));
        using var refused = await client.GetAsync($"http://{NetworkRouter.Host}:{mesh.Address.Port}/mesh/owner/keys");
        Assert.Equal(401, (int)refused.StatusCode);

        await Button(page, "Revoke the key ann").ClickAsync();
        await Button(page, "Revoke").ClickAsync();
        await Expect(phone.Locator("#sign-in-failure")).ToContainTextAsync("no longer valid");
    }

    [SkippableTheory, InlineData(390, ColorScheme.Light), InlineData(1400, ColorScheme.Dark)]
    [InlineData(390, ColorScheme.Dark), InlineData(1400, ColorScheme.Light)]
    public async Task The_owners_pages_are_accessible_and_fit(int width, ColorScheme scheme)
    {
        var page = await SignInAsync("chat", null, scheme, width);
        (string, string)[] pages = [("models", ".remove"), ("governance", "#no-waiting"), ("keys", "li"), ("memories", "[role=status]")];
        foreach (var (name, part) in pages)
        {
            await GoAsync(page, name);
            await Expect(page.Locator($"#{name} {part}").First).ToBeVisibleAsync();
            await CheckAsync(page, name);
            Assert.True(await page.Locator($"html, #{name}").EvaluateAllAsync<bool>("all => all.every(e => e.scrollWidth <= e.clientWidth)"), name);
        }
        await Button(page, "Settings").ClickAsync();
        await CheckAsync(page, "settings");
    }

    private async Task<IPage> SignInAsync(string name, Uri? link = null, ColorScheme scheme = ColorScheme.Light, int width = 1400)
    {
        Forget("Failed to load resource");
        var page = await OpenAsync(scheme, width, 900, link ?? await mesh.LinkAsync());
        await Expect(page.Locator("body[data-owner]")).ToBeVisibleAsync();
        await Expect(page).ToHaveURLAsync($"{mesh.Address}");
        await GoAsync(page, "governance");
        await Expect(page.Locator("#situation")).ToContainTextAsync("held");
        await GoAsync(page, name);
        return page;
    }

    private static async Task GoAsync(IPage page, string name) => await page.EvaluateAsync("name => location.hash = name", name);

    private static async Task AddMemoryAsync(IPage page, string question, string answer)
    {
        await page.GetByLabel("When someone asks").FillAsync(question);
        await page.GetByLabel("What the mesh should know").FillAsync(answer);
        await Button(page, "Add memory").ClickAsync();
        await Expect(page.Locator("#memory-list")).ToContainTextAsync(answer);
    }
}
