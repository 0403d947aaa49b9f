using System.Net;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Admin;
using Router.Api.Tests.Workers;

namespace Router.Api.Tests.Serving;

/// <summary>A user's own models: their names and defaults, and the bundled ones beside them. Each test changes its router's experts.</summary>
public sealed class OwnModelTests
{
    private const string Chat = "/v1/chat/completions", Six = "arithmetic code generalist lexicon scripture unix";

    private static readonly string Bundled = Path.GetDirectoryName(Checkout.Model("code"))!;
    private static readonly object[] Hi = [new { role = "user", content = "Hi" }];

    [Fact]
    public async Task The_bundled_models_step_aside_for_an_own_model_and_come_back_without_it()
    {
        await using var router = await StartBundledAsync(Bundled);
        var own = await AddAsync(router, "Own-1.5B.gguf");
        Assert.Equal(own.Value, MembersOf(router));
        await Signals.UntilAsync(() => Six.Split(' ').All(name => router.Experts[name].IsUnloaded));
        Assert.Equal("own-1.5b", await ListAsync(router, "/mesh/experts", "experts", "name"));
        Assert.Equal(own, Assert.Single(ActivatorUtilities.CreateInstance<MachineNeeds>(router.Services).Rank()!.Experts).Spec.Id);

        await router.AskAsync(Chat, new { model = "code", messages = Hi });
        Assert.Equal("mesh own-1.5b", await ListAsync(router, "/v1/models", "data", "id"));
        Assert.Equal("mesh:latest own-1.5b:latest", await ListAsync(router, "/api/tags", "models", "name"));
        Assert.Equal("code:latest own-1.5b:latest", await ListAsync(router, "/api/ps", "models", "name"));
        Assert.Equal("code", (await router.Client.GetFromJsonAsync<JsonElement>("/v1/models/code")).GetProperty("id").GetString());

        await router.Directory.RemoveAsync(own, default);
        Assert.Equal(Six, MembersOf(router));
        await Signals.UntilAsync(() => Six.Split(' ').All(name => !router.Experts[name].IsUnloaded));
    }

    [Fact]
    public async Task After_a_restart_the_strongest_pulled_model_leads_and_they_are_never_loaded()
    {
        var (workers, store) = (new ScriptedWorkers(Six.Split(' ')) { Family = new('a', 64) }, new MemoryStore());
        var loads = workers.Replicas.ToDictionary(replica => replica, replica => replica.Load);
        workers.Replicas.ToList().ForEach(replica => replica.IsUnloaded = true);
        foreach (var file in new[] { "small.gguf", "own.gguf" })
            await store.ChangeAsync(stored => stored.With(ModelCatalog.FromFile(Path.Combine(Bundled, file))), default);
        await using var router = await RouterHost.StartToysAsync(
            workers, builder => builder.Services.AddSingleton<ISpecStore>(new LateStore(store)), $"--Mesh:Models={Bundled}");
        await Signals.UntilAsync(() => router.Directory.IsComplete);
        workers.Put("small", ExpertState.Ready);
        workers.Add(new(ExpertId.Parse("own"), workers["small"].Card with { Family = new('b', 64), Parameters = 1L << 32 }));
        await router.ApplyAsync();
        Assert.Equal("own", MembersOf(router));
        Assert.All(loads, one => Assert.Same(one.Value, one.Key.Load));
    }

    [Fact]
    public async Task They_stay_for_an_encoder_an_untrusted_machine_and_a_model_that_is_only_tried()
    {
        await using var router = await StartBundledAsync(Bundled);
        router.Experts.PutEncoder("encoder", Checkout.Model("code"));
        await router.JoinAsync(new JoinedReplica("guest"));
        Assert.Equal(Six, MembersOf(router));
        await router.Directory.WithholdAsync([await AddAsync(router, "tried.gguf")], default);
        Assert.Equal(Six, MembersOf(router));
        await router.Directory.WithholdAsync([], default);
        Assert.StartsWith("tried", MembersOf(router));
    }

    [Fact]
    public async Task They_stay_where_the_user_lists_them_beside_other_models()
    {
        await using var router = await StartBundledAsync($"{Bundled};{Path.Combine(Bundled, "own.gguf")}", "own");
        Assert.Equal(Six, MembersOf(router));
    }

    [Fact]
    public async Task A_model_answers_to_its_file_s_name_and_without_the_quantization_while_that_is_unique()
    {
        await using var router = await RouterHost.StartAsync(new ScriptedWorkers());
        foreach (var (file, names) in new[]
        {
            ("Heron-1.7B-Chat-Q4_0.gguf", "heron-1-7b-chat-q4_0|Heron-1.7B-Chat-Q4_0|HERON-1.7b-chat-q4_0.GGUF|heron-1.7b-chat:latest"),
            ("Big.v0.2-UD-Q4_K_XL-00001-of-00002.gguf", "big.v0.2|Big.v0.2-UD-Q4_K_XL.gguf|Big.v0.2-UD-Q4_K_XL-00001-of-00002"),
            ("Bär 3B.i1-IQ3_XXS.gguf", "BÄR 3B|bär-3b"),
        })
        {
            var id = await AddAsync(router, file);
            Assert.All(names.Split('|'), name => Assert.Equal(id, router.Directory.Named(name)?.Expert?.Id));
            Assert.Equal(id.Value, (await router.Client.GetFromJsonAsync<JsonElement>($"/v1/models/{id}")).GetProperty("id").GetString());
        }
        Assert.Equal("mesh heron-1.7b-chat-q4_0 big.v0.2-ud-q4_k_xl bär-3b.i1-iq3_xxs", await ListAsync(router, "/v1/models", "data", "id"));
        Assert.All("heron|heron-7b-chat|heron-1.7b-chat-q8_0|.gguf".Split('|'), name => Assert.Null(router.Directory.Named(name)));
        using var data = new TemporaryFolder();
        var tool = new CommandLine($"{router.Address}", data.Path);
        Assert.Contains(router.Loop.Answer, (await tool.RunAsync("run", "heron-1.7b-chat-q4_0.gguf", "Hi")).Output);
        Assert.Contains("does not exist", (await tool.RunAsync("run", "heron.gguf", "Hi")).Error);

        await AddAsync(router, "Heron-1.7B-Chat.Q8_0.gguf");
        using var response = await router.Client.PostAsJsonAsync(Chat, new { model = "heron-1.7b-chat", messages = Hi });
        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        Assert.Contains("heron-1.7b-chat-q4_0, heron-1.7b-chat.q8_0", await response.Content.ReadAsStringAsync());

        await router.JoinAsync(new("laptop.ibis-0-5b-f16", IsOwn: true), new("guest.stork"));
        Assert.Equal("laptop.ibis-0-5b-f16", router.Directory.Named("Ibis-0.5B")?.Expert?.Id.Value);
        Assert.Null(router.Directory.Named("stork"));
    }

    [Fact]
    public async Task A_small_qwen_thinks_only_when_asked_and_samples_as_its_maker_advises()
    {
        using var model = new TemplateModel("{{ messages[0].content }}{{ '<think>' if enable_thinking else '<think></think>' }}");
        var workers = new ScriptedWorkers { ModelPath = model.Experts.ModelPath, Fingerprint = model.Tokenizer.Fingerprint };
        await using var router = await RouterHost.StartAsync(workers);
        await AddAsync(router, SuggestedModel.Named("qwen3.5:0.8b")!.Source);
        await AddAsync(router, "Qwen_Qwen3.5-2B-Q8_0.gguf");
        await AddAsync(router, "Qwen3.5-2B-Poet-Q8_0.gguf");
        foreach (var (path, fields, expected) in new[]
        {
            (Chat, "'model':'qwen3.5:0.8b'", (false, 0.7f, 20, 1.5f)),
            ("/v1/messages", "'model':'mesh'", (false, 0.7f, 20, 1.5f)),
            ("/api/chat", "'model':'qwen_qwen3.5-2b','think':true", (true, 1f, 20, 1.5f)),
            (Chat, "'reasoning_effort':'low','temperature':0,'presence_penalty':0", (true, 0f, 20, 0f)),
            (Chat, "'model':'qwen3.5-2b-poet'", (true, 1f, 0, 0f)),
            ("/v1/messages", "'tools':[{'name':'f'}]", (false, 0.7f, 20, 0f)),
            ("/v1/messages", "'tools':[{'name':'f'}],'thinking':{'type':'adaptive'}", (true, 0.6f, 20, 0f)),
        })
        {
            using var response = await router.PostAsync(path, $"{{{fields},'messages':[{{'role':'user','content':'Hi'}}]}}".Replace('\'', '"'));
            response.EnsureSuccessStatusCode();
            var (prompt, sampling) = (model.Tokenizer.DecodeWhole(router.Loop.Requests[^1].Prompt.Span), router.Loop.Requests[^1].Sampling);
            Assert.Equal(expected, (!prompt.Contains("</think>"), sampling.Temperature, sampling.TopK, sampling.PresencePenalty));
        }
        await router.AskAsync("/v1/completions", new { prompt = "Hi" });
        Assert.Equal(0, router.Loop.Requests[^1].Sampling.PresencePenalty);
    }

    [Fact]
    public async Task An_entry_of_the_catalogue_turns_reasoning_off_until_a_request_turns_it_on()
    {
        using var model = new TemplateModel("{{ messages[0].content }}{{ '<think>' if enable_thinking else '<think></think>' }}");
        using var folder = new TemporaryFolder();
        var path = model.Experts.ModelPath;
        object[] experts = [new { name = "alpha", path, reasoning = false }, new { name = "beta", path }];
        var file = folder.Write("experts.json", JsonSerializer.Serialize(new { experts }));
        await using var router = await RouterHost.StartAsync(model.Experts, null, $"--Mesh:Models={file}");
        foreach (var (route, fields, thinks) in new[]
        {
            (Chat, "'model':'alpha'", false), ("/v1/messages", "'model':'alpha'", false), ("/api/chat", "'model':'alpha'", false),
            (Chat, "'model':'alpha','reasoning_effort':'low'", true), ("/api/chat", "'model':'alpha','think':true", true), (Chat, "'model':'beta'", true),
        })
        {
            await router.SendAsync(route, $"{fields},'messages':[{{'role':'user','content':'Hi'}}]");
            Assert.Equal(thinks, !model.Tokenizer.DecodeWhole(router.Loop.Requests[^1].Prompt.Span).Contains("</think>"));
        }
    }

    [Fact]
    public void Every_chat_model_has_its_maker_s_advice_and_so_has_its_file() => Assert.All(SuggestedModel.All.SkipLast(1), model =>
        Assert.Same(Assert.IsType<MakerAdvice>(MakerAdvice.For(model.Name)), MakerAdvice.For(FileStem.Of(model.Source))));

    [Fact]
    public void A_file_with_a_head_is_suggested_in_place_of_that_without_and_both_can_be_pulled()
    {
        var suggested = SuggestedModel.Fitting([new("laptop", 5_000_000_000)]);
        Assert.Equal(["qwen3.5:0.8b", "qwen3.5:2b", "qwen3.5:4b-mtp", "embeddinggemma:300m"], suggested.Select(model => model.Name));
        Assert.Distinct(SuggestedModel.All.Select(model => model.Id));
    }

    private static Task<RouterHost> StartBundledAsync(string models, params string[] others)
    {
        var workers = new ScriptedWorkers(Six.Split(' ')) { Family = new('a', 64) };
        Array.ForEach(others, name => workers.Put(name, ExpertState.Ready));
        return RouterHost.StartAsync(workers, null, $"--Mesh:Models={models}");
    }

    private static async Task<ExpertId> AddAsync(RouterHost router, string file)
    {
        var spec = ModelCatalog.FromFile(ModelName.IsOfHub(file) ? file : Path.Combine(Bundled, "own", file));
        router.Experts.Put(spec.Id.Value, ExpertState.Ready);
        await router.Directory.RegisterAsync(spec, default);
        await router.ApplyAsync();
        return spec.Id;
    }

    private static string MembersOf(RouterHost router) =>
        string.Join(' ', router.Services.GetRequiredService<ModelDirectory>().List()[0].Members.Select(member => member.Id));

    private static async Task<string> ListAsync(RouterHost router, string path, string list, string field) => string.Join(' ',
        (await router.Client.GetFromJsonAsync<JsonElement>(path)).GetProperty(list).EnumerateArray().Select(one => one.GetProperty(field)));

    private sealed class LateStore(ISpecStore inner) : ISpecStore
    {
        private int _calls;

        public Task<StoredExperts> LoadAsync(CancellationToken cancellationToken) =>
            ++_calls <= 3 ? throw new SpecStoreException("It is starting.") : inner.LoadAsync(cancellationToken);

        public Task ChangeAsync(Func<StoredExperts, StoredExperts> change, CancellationToken cancellationToken) =>
            inner.ChangeAsync(change, cancellationToken);
    }
}
