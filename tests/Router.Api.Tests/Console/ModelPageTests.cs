using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;
using Mesh.Governance;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Ledger.Entries;
using Mesh.Platform.Catalog;
using Microsoft.Playwright;
using Router.Api.Tests.Console.Governance;
using Router.Api.Tests.Features.Governance;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class ModelPageTests(Browser browser) : GovernanceTest(browser)
{
    [SkippableFact]
    public async Task The_list_says_who_answers_for_mesh_and_a_chat_names_a_fallback()
    {
        var page = await OpenModelsAsync();
        Router.Experts.Change("beta", card => card with { Parameters = 10 * card.Parameters });
        await Expect(Row(page, "beta").Locator(".role")).ToContainTextAsync("Default.");
        await Expect(Row(page, "alpha").Locator(".role")).ToContainTextAsync("Fallback of mesh. It has 10 % of the parameters of beta");
        await Router.Directory.SetOfflineAsync(ExpertId.Parse("beta"), true, default);
        await page.EvaluateAsync("location.hash = 'chat'");
        await AskAsync(page, "Hello");
        await Expect(page.Locator(".fallback")).ToHaveTextAsync("beta was not available, so alpha answered.");
    }

    [SkippableFact]
    public async Task A_model_is_added_downloaded_and_chatted_with()
    {
        var page = await OpenModelsAsync();
        Assert.Equal(("heron-4b-q8_0", "hf:acme/Heron-4B-GGUF:Q8_0"), await AddAsync(page, " acme/Heron-4B-GGUF:Q8_0 "));
        var row = Row(page, "heron-4b-q8_0");
        await row.WaitForAsync();
        await Router.PutAsync("heron-4b-q8_0", ExpertState.Loading, "Downloading: 430 MB of <b>1.1 GB</b>", 0.5f);
        await Expect(row.Locator("progress")).ToHaveAttributeAsync("value", "0.5");
        await Expect(row).ToContainTextAsync("430 MB of <b>1.1 GB</b>");
        await CheckAsync(page, "a download");

        await Router.PutAsync("heron-4b-q8_0", ExpertState.Ready);
        await Button(page, "Chat with heron-4b-q8_0").ClickAsync();
        await Expect(Question(page)).ToBeFocusedAsync();
        Assert.Equal("heron-4b-q8_0", (await AskAsync(page, "Hi")).GetProperty("model").GetString());
        await Expect(page.Locator(".answer .text")).ToHaveTextAsync(Loop.Answer);
    }

    [SkippableFact]
    public async Task The_page_offers_the_models_that_fit_and_that_the_mesh_lacks()
    {
        Router.Experts.Workers = [new("a", "worker-1", Hardware.CpuOnly, new("here", BudgetBytes: 8_000_000_000, GpuBytes: 3_000_000_000))];
        var page = await OpenModelsAsync();
        var offers = page.Locator("#suggested li");
        await Expect(offers).ToContainTextAsync(
            ["qwen3.5:0.8b", "GB, on the GPU.", "GB, on the GPU and CPU.", "qwen3.5:9b", "embeddinggemma:300m"]);
        await Expect(offers).ToHaveCountAsync(5);
        await CheckAsync(page, "suggestions");

        await Button(page, "Download qwen3.5:2b").ClickAsync();
        await Expect(Row(page, SuggestedModel.Named("qwen3.5:2b")!.Id.Value).Locator(".name")).ToHaveTextAsync("qwen3.5:2b");
        await Expect(offers).ToHaveCountAsync(4);
        await Expect(page.Locator("#suggested")).Not.ToContainTextAsync(new Regex("toys|qwen3.5:2b"), new() { UseInnerText = true });
        var large = SuggestedModel.Named("qwen3.6:35b-mtp")!;
        Assert.Equal((ModelCatalog.FromFile(large.Source).Id.Value, large.Source), await AddAsync(page, large.Name));
    }

    [SkippableFact]
    public async Task The_id_comes_from_the_name_and_replaces_no_expert()
    {
        var page = await OpenModelsAsync();
        const string address = "https://huggingface.co/acme/Heron-GGUF/blob/main/Heron.Q4_K_M.gguf?download=true";
        Assert.Equal(("heron-q4_k_m", address), await AddAsync(page, address));
        Assert.Equal(("alpha-2", "hf:acme/Alpha-GGUF"), await AddAsync(page, "hf:acme/Alpha-GGUF"));
        Assert.Equal(("mesh-2", "hf.co/acme/mesh"), await AddAsync(page, "hf.co/acme/mesh"));
        await SubmitAsync(page, "llama3");
        await Expect(page.Locator("#add-told .bad")).ToContainTextAsync("Use OWNER/REPO");
    }

    [SkippableFact]
    public async Task A_loaded_model_shows_its_device_and_layers()
    {
        Router.Experts.Offload("alpha", new("CUDA0 (NVIDIA GeForce RTX 4090)", 20, 33, 1 << 20, "The <b>GPU</b> has no room for more layers."));
        Router.Experts.Offload("beta", new(Hardware.Cpu, 0, 33, 0));
        await Router.ApplyAsync();
        var page = await OpenModelsAsync();
        await Expect(Row(page, "alpha").Locator(".device")).ToHaveTextAsync("CUDA0 (NVIDIA GeForce RTX 4090)20 of 33 layers");
        await Expect(Row(page, "alpha")).ToContainTextAsync("The <b>GPU</b> has no room");
        await Expect(Row(page, "beta").Locator(".device")).ToHaveTextAsync("CPU");
        await Expect(page.Locator("#experts")).ToContainTextAsync("20 of 33 layers on CUDA0 (NVIDIA GeForce RTX 4090) · The <b>GPU</b> has no room");
    }

    [SkippableFact]
    public async Task A_failed_model_says_why_and_can_be_removed()
    {
        await Router.PutAsync("delta", ExpertState.Refused, "The repository has no GGUF file.");
        var page = await OpenModelsAsync(width: 400, ColorScheme.Dark);
        await Expect(Row(page, "delta")).ToContainTextAsync("The repository has no GGUF file.");
        await Expect(Button(page, "Chat with delta")).ToBeHiddenAsync();
        await CheckAsync(page, "a failure");
        await Button(page, "Remove delta").ClickAsync();
        await Expect(Row(page, "delta")).ToHaveCountAsync(0);
    }

    [SkippableFact]
    public async Task Unloaded_experts_are_available_and_the_chat_says_when_one_is_loading()
    {
        await Router.GovernAsync(Configurations.Of(1, new() { Phase = 2 }));
        await Router.UnloadAsync("beta");
        var page = await OpenModelsAsync();
        await Expect(page.Locator("#status-text")).ToHaveTextAsync("3 of 3 models, 2 loaded");
        await Expect(page.Locator("#governed")).Not.ToContainTextAsync("degraded");
        await Button(page, "Chat with beta").ClickAsync();
        await Expect(page.Locator("#model option")).ToHaveTextAsync(["mesh (automatic)", "alpha", "beta", "gamma"]);
        Router.Experts.Put("beta", ExpertState.Loading);
        var asked = Router.AskAsync("/v1/completions", new { model = "beta", prompt = "Hi" });
        await Expect(page.Locator("#loading")).ToContainTextAsync("Loading beta");
        await Router.PutAsync("beta", ExpertState.Ready);
        await Expect(page.Locator("#loading")).ToBeHiddenAsync();
        await asked;
    }

    [SkippableFact]
    public async Task Where_adding_takes_a_vote_the_page_leads_to_the_proposal()
    {
        Forget("403");
        await Router.GovernAsync(Configurations.Of(1) with { Policy = new() { GovernedRegistration = true } });
        var page = await OpenModelsAsync();
        await AddAsync(page, "acme/Heron-GGUF");
        await Expect(page.Locator("#add-told")).ToContainTextAsync("a vote is on one file");
        await AddAsync(page, "acme/Heron-GGUF/heron.gguf");
        await Expect(page.Locator("#add-told code")).ToContainTextAsync("mesh propose admit-expert heron --model hf:acme/Heron-GGUF/heron.gguf");

        await Link(page, "Governance").ClickAsync();
        await EnrollAsync(page, "ada", Role.Deployer);
        await Link(page, "Models").ClickAsync();
        await AddAsync(page, "https://huggingface.co/acme/Heron-GGUF/resolve/main/heron.gguf");
        await Button(page, "Review the proposal").ClickAsync();
        await Button(page, "Sign and propose").ClickAsync();
        await Card(page, "Admit heron").WaitForAsync();

        // Governance takes a proposal only in the form that it would write itself.
        var expected = new AdmitExpert(new() { Id = ExpertId.Parse("heron"), ModelPath = "hf:acme/Heron-GGUF/heron.gguf" });
        Assert.Equal(CanonicalJson.Of(JsonSerializer.Serialize(expected, GovernanceJson.Default.Operation)), Taken("proposals").Act.GetProperty("operation").GetRawText());
        Assert.Equal(3, Router.Directory.List().Count);
    }

    [SkippableFact]
    public async Task Where_creating_takes_a_vote_the_page_leads_to_the_proposal()
    {
        Forget("403");
        await Router.GovernAsync(Configurations.Of(1) with { Policy = new() { GovernedRegistration = true } });
        var page = await OpenModelsAsync();
        await Link(page, "Governance").ClickAsync();
        await EnrollAsync(page, "ada", Role.Deployer);
        await Link(page, "Models").ClickAsync();
        await page.GetByText("Give a model a system prompt").ClickAsync();
        await page.GetByLabel("Call it").FillAsync("pirate");
        await page.GetByLabel("Based on").FillAsync("alpha");
        await page.GetByLabel("Its system prompt").FillAsync("Say “arr”.\nAlways.");
        await Button(page, "Create").ClickAsync();
        await Button(page, "Review the proposal").ClickAsync();
        await Button(page, "Sign and propose").ClickAsync();
        await Card(page, "Create the model pirate from alpha").WaitForAsync();

        var signed = Taken("proposals").Act.GetProperty("operation");
        var operation = signed.Deserialize(GovernanceJson.Default.Operation);
        Assert.Equal("Say “arr”.\nAlways.", Assert.IsType<CreateModel>(operation).Model.System);
        Assert.Equal(CanonicalJson.Of(JsonSerializer.Serialize(operation, GovernanceJson.Default.Operation)), signed.GetRawText());
        Assert.Empty(Router.Directory.NamedModels);
    }

    [SkippableFact]
    public async Task Examples_come_with_a_model_and_are_changed_and_cleared()
    {
        Forget("400");
        var page = await OpenModelsAsync(width: 400);
        await page.GetByLabel("Example questions (optional)").FillAsync("<b>a</b>\n\nb\nc\nd\ne\n");
        await AddAsync(page, "acme/Heron-GGUF");
        await Button(page, "Examples (5) of heron").ClickAsync();
        var text = page.GetByLabel("Example questions of heron");
        await Expect(text).ToHaveValueAsync("<b>a</b>\nb\nc\nd\ne");
        await CheckAsync(page, "examples");

        await text.FillAsync("a\nb");
        await Button(page, "Save examples").ClickAsync();
        await Expect(page.Locator("#models-told .bad")).ToContainTextAsync("The list has 2 questions");
        await text.FillAsync("a\nb\nc\nd\ne\nf");
        await Button(page, "Save examples").ClickAsync();
        await Button(page, "Examples (6) of heron").ClickAsync();
        await Button(page, "Clear examples").ClickAsync();
        await Expect(Button(page, "Examples of heron")).ToBeFocusedAsync();
    }

    [SkippableFact]
    public async Task Where_changing_examples_takes_a_vote_the_page_leads_to_the_proposal()
    {
        Forget("403");
        await Router.GovernAsync(Configurations.Of(1) with { Policy = new() { GovernedRegistration = true } });
        var page = await OpenModelsAsync();
        await Link(page, "Governance").ClickAsync();
        await EnrollAsync(page, "ada", Role.Deployer);
        await Link(page, "Models").ClickAsync();
        await Button(page, "Examples of alpha").ClickAsync();
        await page.GetByLabel("Example questions of alpha").FillAsync("a\nb\nc\nd\né");
        await Button(page, "Save examples").ClickAsync();
        await Button(page, "Review the proposal").ClickAsync();
        await Button(page, "Sign and propose").ClickAsync();
        await Card(page, "Give alpha 5 example questions").WaitForAsync();

        var expected = new SetExamples(ExpertId.Parse("alpha"), ["a", "b", "c", "d", "é"]);
        Assert.Equal(CanonicalJson.Of(JsonSerializer.Serialize(expected, GovernanceJson.Default.Operation)), Taken("proposals").Act.GetProperty("operation").GetRawText());
    }

    private static ILocator Link(IPage page, string name) => page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    private static ILocator Row(IPage page, string id) => page.Locator($"#model-rows [data-id='{id}']");

    private async Task<IPage> OpenModelsAsync(int width = 1366, ColorScheme scheme = ColorScheme.Light)
    {
        var page = await OpenAsync(scheme, width, 800);
        await Link(page, "Models").ClickAsync();
        await Row(page, "alpha").WaitForAsync();
        return page;
    }

    private static async Task SubmitAsync(IPage page, string name)
    {
        await page.GetByLabel("Name or address on Hugging Face").FillAsync(name);
        await Button(page, "Add").ClickAsync();
    }

    /// <returns>What the router was asked to register.</returns>
    private static async Task<(string?, string?)> AddAsync(IPage page, string name)
    {
        var request = await page.RunAndWaitForRequestAsync(() => SubmitAsync(page, name), r => r.Method == "POST" && r.Url.EndsWith("/mesh/experts", StringComparison.Ordinal));
        await Expect(Button(page, "Add")).ToBeEnabledAsync();
        var body = JsonElement.Parse(request.PostData!);
        return (body.GetProperty("id").GetString(), body.GetProperty("model_path").GetString());
    }
}
