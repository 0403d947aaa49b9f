using Mesh.Contracts.Experts;
using Mesh.Testing;
using Mesh.Testing.Hub;
using Microsoft.Playwright;
using Router.Api.Tests.Features.Governance;
using Router.Api.Tests.Protocols.Ollama;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

/// <summary>The Models page over a real worker and a hub on loopback.</summary>
[Trait("Suite", "Full")]
public sealed class ModelChangeTests(Browser browser) : ConsoleTest(browser)
{
    private readonly Pulling _mesh = new();

    public override async Task DisposeAsync()
    {
        try
        {
            await base.DisposeAsync();
        }
        finally
        {
            await _mesh.DisposeAsync();
        }
    }

    protected override async Task<string[]> PrepareAsync()
    {
        await _mesh.InitializeAsync();
        return [];
    }

    [SkippableTheory, InlineData(1400), InlineData(390)]
    public async Task A_model_is_found_added_and_unloaded_and_the_hubs_text_stays_text(int width)
    {
        _mesh.StandIn.Facts["ada/Unix-GGUF"] =
            """{"downloads":9,"gguf":{"architecture":"llama","context_length":4096},"tags":["license:<b>mit</b>"]}""";
        _mesh.StandIn.Facts["ada/junk"] = """{"gated":"auto","gguf":{"architecture":"heron9"}}""";
        var page = await OpenModelsAsync(width);
        await page.GetByLabel("Words of its name").FillAsync("ada");
        await Button(page, "Find").ClickAsync();
        var found = page.Locator("#found-models li");
        await Expect(found.First).ToContainTextAsync("Licence: <b>mit</b>. Context: 4,096 tokens.Architecture: llama, known");
        await Expect(found.First).ToContainTextAsync($"on the CPU of {Environment.MachineName}.");
        await Expect(found.Last).ToContainTextAsync("heron9, unknown to this llama.cpp");
        await Expect(found.Last.GetByRole(AriaRole.Button)).ToHaveCountAsync(0);

        await Button(page, "Add hf:ada/Unix-GGUF:Q8_0").ClickAsync();
        await Expect(found.First.GetByRole(AriaRole.Status)).ToContainTextAsync("Added ");
        await Expect(found.First.GetByRole(AriaRole.Status)).ToBeInViewportAsync();
        await Expect(Row(page, "unix-q8_0").Locator(".state")).ToHaveTextAsync("ready");
        await CheckAsync(page, "a search");
        await Screenshots.TakeAsync(page, $"models-search-{width}");
        await Row(page, "unix-q8_0").Locator(".unload").ClickAsync();
        await Expect(Row(page, "unix-q8_0").Locator(".state")).ToHaveTextAsync("unloaded");
        await Expect(Row(page, "unix-q8_0").Locator(".told")).ToHaveTextAsync("");
    }

    [SkippableFact]
    public async Task A_file_is_added_by_its_full_path_and_any_other_path_is_refused_with_the_cause()
    {
        Forget("422");
        var page = await OpenModelsAsync(390);
        foreach (var relative in (string[])["models/unix.gguf", "unix.gguf", "./a/b/unix.gguf", "~/unix.gguf"])
            await Expect(await AddAsync(page, relative)).ToContainTextAsync($"“{relative}” is a relative path.");
        var missing = Path.Combine(_mesh.Files, "missing.gguf");
        await Expect(await AddAsync(page, missing)).ToHaveTextAsync($"Nothing was added. The file '{missing}' does not exist.");
        await Screenshots.TakeAsync(page, "models-refusal-390");
        await Expect(await AddAsync(page, Path.Combine(Data, "elsewhere.gguf"))).ToContainTextAsync("outside the worker's model roots");
        Assert.Empty(_mesh.Stored);

        var file = Path.Combine(_mesh.Files, "own.gguf");
        File.Copy(Checkout.Model("unix"), file);
        await Expect(await AddAsync(page, file)).ToHaveTextAsync("Added own.");
        await Expect(await AddAsync(page, file)).ToHaveTextAsync("The mesh already has this model: own.");
        await page.Locator("#hub-name").FillAsync("a");
        await Expect(page.Locator("#add-told")).ToBeEmptyAsync();
    }

    [SkippableFact]
    public async Task A_name_that_the_hub_lacks_or_that_is_none_is_not_called_added()
    {
        Forget("400");
        var page = await OpenModelsAsync();
        await Expect(await AddAsync(page, "home/models/unix.gguf")).ToContainTextAsync("There is no public repository home/models");
        await Expect(page.Locator("#add-told")).Not.ToContainTextAsync("Added");
        await Expect(await AddAsync(page, "ada/a--b")).ToContainTextAsync("is not a valid model name");
        await Expect(page.Locator("#add-told")).Not.ToContainTextAsync("model_path");
    }

    [SkippableFact]
    public async Task Removing_a_refused_model_deletes_its_download_and_ends_its_message()
    {
        var page = await OpenModelsAsync();
        await Expect(await AddAsync(page, "ada/junk")).ToContainTextAsync("was refused.");
        Assert.NotEmpty(_mesh.Downloads);
        await Row(page, "junk").Locator(".remove").ClickAsync();
        await Expect(page.Locator("#announce")).ToContainTextAsync("Removed");
        Assert.Empty(_mesh.Downloads);
        await Expect(page.Locator("#add-told")).ToHaveTextAsync("");
    }

    [SkippableFact]
    public async Task A_read_only_domain_is_shown_while_it_lasts_and_offers_no_change()
    {
        var page = await OpenModelsAsync();
        await Expect(Button(page, "Download embeddinggemma:300m")).ToBeVisibleAsync();
        _mesh.Lock("experts");
        await Expect(page.Locator("#read-only")).ToContainTextAsync("The models are read-only");
        await Expect(page.Locator("#models .changes:visible")).ToHaveCountAsync(0);
        await Screenshots.TakeAsync(page, "models-read-only");
        _mesh.Lock();
        await Expect(page.Locator("#read-only")).ToBeEmptyAsync();
        await Expect(Button(page, "Add")).ToBeVisibleAsync();
    }

    [SkippableTheory, InlineData(1400), InlineData(390)]
    public async Task A_model_is_made_from_another_chatted_with_and_removed(int width)
    {
        Forget("400");
        var page = await OpenModelsAsync(width);
        await page.GetByText("Give a model a system prompt").ClickAsync();
        await page.GetByLabel("Call it").FillAsync("pirate");
        await page.GetByLabel("Based on").FillAsync("code");
        await page.GetByLabel("Its system prompt").FillAsync("Say <b>arr</b>.");
        await page.GetByLabel("Parameters, one per line").FillAsync("temprature 0.3");
        await Button(page, "Create").ClickAsync();
        await Expect(page.Locator("#create-told")).ToContainTextAsync("The parameter 'temprature' is unknown");
        await Screenshots.TakeAsync(page, $"models-create-refused-{width}");

        await page.GetByLabel("Parameters, one per line").FillAsync("num_predict 2\nstop \"§\"");
        await Button(page, "Create").ClickAsync();
        await Expect(page.Locator("#create-told")).ToHaveTextAsync("Created pirate.");
        await Expect(page.Locator("#create-told")).ToBeInViewportAsync();
        Assert.Equal("Say <b>arr</b>.", Assert.Single(_mesh.Created).System);
        await CheckAsync(page, "a created model");
        await Screenshots.TakeAsync(page, $"models-create-{width}");
        await Button(page, "Chat with pirate").ClickAsync();
        Assert.Equal("pirate", (await AskAsync(page, "Hi")).GetProperty("model").GetString());

        await page.EvaluateAsync("location.hash = 'models'");
        await Button(page, "Remove pirate").ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Remove" }).ClickAsync();
        await Expect(page.Locator("#created-told")).ToHaveTextAsync("Removed pirate.");
        await Expect(Row(page, "code")).ToBeVisibleAsync();
    }

    [SkippableFact]
    public async Task An_adapter_is_uploaded_with_the_model()
    {
        var page = await OpenModelsAsync();
        await page.GetByText("Give a model a system prompt").ClickAsync();
        await page.GetByLabel("Call it").FillAsync("sums");
        await page.GetByLabel("Based on").FillAsync("code");
        await page.GetByLabel("LoRA adapter").SetInputFilesAsync(Path.Combine(Checkout.Root, "models", "smollm2", "arithmetic.gguf"));
        await Button(page, "Create").ClickAsync();
        await Expect(page.Locator("#create-told")).ToHaveTextAsync("Created sums.");
        Assert.True(File.Exists(Assert.Single(Assert.Single(_mesh.Created).Adapters!).Path));
    }

    private static ILocator Row(IPage page, string id) => page.Locator($"#model-rows [data-id='{id}']");

    private static async Task<ILocator> AddAsync(IPage page, string name)
    {
        await page.Locator("#hub-name").FillAsync(name);
        await Button(page, "Add").ClickAsync();
        return page.Locator("#add-told");
    }

    private async Task<IPage> OpenModelsAsync(int width = 1400)
    {
        var page = await OpenAsync(width: width, height: 800, address: _mesh.Url);
        await page.EvaluateAsync("location.hash = 'models'");
        await Row(page, "code").WaitForAsync();
        return page;
    }

    private sealed class Pulling : PullingTest
    {
        public StandInHub StandIn => Hub;

        public Uri Url => Address;

        public string Files => Directory.CreateDirectory(Path.Combine(Folder.Path, "own")).FullName;

        public IEnumerable<string> Stored => Store.Stored.Specs.Select(spec => spec.ModelPath);

        public IEnumerable<NamedModel> Created => Store.Stored.Named ?? [];

        public IEnumerable<FileInfo> Downloads => new DirectoryInfo(Path.Combine(Folder.Path, "hub"))
            .EnumerateFiles("*", SearchOption.AllDirectories).Where(file => file.Length == 5000);

        protected override string[] WorkerSettings =>
            [$"--Mesh:ModelRoots={Files};{Path.GetDirectoryName(Checkout.Model("code"))};{Path.Combine(Folder.Path, "models")}"];

        public void Lock(params string[] domains) => (Domains.Locked, Node.Configuration) = (domains, Configurations.Of(1));
    }
}
