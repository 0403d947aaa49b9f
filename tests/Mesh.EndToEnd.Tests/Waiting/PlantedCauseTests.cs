using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.EndToEnd.Tests.Hosts;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Testing;
using static Mesh.EndToEnd.Tests.Waiting.PlantedMesh;

namespace Mesh.EndToEnd.Tests.Waiting;

/// <summary>Each cause in a real mesh. A cause needs its own settings, so each test starts one.</summary>
[Trait("Suite", "Full")]
public sealed class PlantedCauseTests : IAsyncLifetime
{
    private readonly PlantedMesh _mesh = new();

    private static object[] Chat => [new { name = "chat", path = Smol }];

    /// <summary>It holds <see cref="PlantedMesh.LongModel"/> with a cache of about 9,000 tokens.</summary>
    private static string[] SmallGpu => ["--Mesh:Inference:GpuBudget=42000000", "--Mesh:Inference:CacheType=f16"];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _mesh.DisposeAsync().AsTask();

    [SkippableFact]
    public async Task Models_that_evict_each_other_are_named_and_one_moves()
    {
        await StartRivalsAsync();
        await AskRivalsAsync();
        Assert.Contains("raise Mesh__Worker__MemoryBudget", (await _mesh.ExpectAsync(CauseKind.Eviction))!.Cure.Text);
        await _mesh.JoinAsync();
        await _mesh.OfferAsync(CauseKind.Eviction, AskRivalsAsync);
        Assert.Matches("1. .* lost: 'chat' and 'mail' evict each other .* Cure: Move 'chat' to 'laptop'", await _mesh.Home.RunAsync("why"));
        Assert.Contains("after an eviction", await _mesh.Home.RunAsync("why", "6"));
        Assert.StartsWith("No request with this id", await _mesh.Home.RunAsync(1, "why", "999"));
        await CureRivalsAsync(new ModelTuning(ExpertId.Parse("chat")) { Machines = ["laptop"] });
    }

    [SkippableFact]
    public async Task The_printed_command_moves_a_model_and_undoing_it_fails_no_request()
    {
        await StartRivalsAsync();
        await _mesh.JoinAsync();
        var command = (await _mesh.OfferAsync(CauseKind.Eviction, AskRivalsAsync)).Cure.Change!.Command;
        await _mesh.Home.DecideAsync(Regex.Match(command, "^mesh propose (.*) --reason").Groups[1].Value.Split(' '));
        await AskUntilAsync("/mesh/requests?machine=laptop", hasCopy: true);

        await Task.WhenAll(AskUntilAsync("/mesh/experts", hasCopy: false), _mesh.Home.DecideAsync("model", "chat", "--auto"));

        Task AskUntilAsync(string path, bool hasCopy) => Eventually.HoldsAsync(async () =>
        {
            await RepeatAsync(5, i => _mesh.ChatAsync(i == 0 ? "mail" : "chat", "Hello", tokens: 1));
            return (await _mesh.Home.AskAsync(path)).Contains("laptop.chat", StringComparison.Ordinal) == hasCopy;
        }, "the model has moved", Running.Limit);
    }

    [SkippableFact]
    public async Task Models_that_nearly_fit_together_get_smaller_caches()
    {
        var rivals = Rivals();
        await _mesh.StartAsync(rivals);
        await _mesh.ChatAsync("chat", "Hello");
        var bytes = (await _mesh.FirstExpertAsync()).GetProperty("model").GetProperty("memory_bytes").GetInt64();
        await _mesh.StartAsync(rivals, $"--Mesh:Worker:MemoryBudget={2 * bytes - 10_000_000}");
        Assert.Contains("a q8_0 cache", (await _mesh.OfferAsync(CauseKind.Eviction, AskRivalsAsync)).Cure.Text);

        await CureRivalsAsync(new(ExpertId.Parse("chat")) { CacheType = "q8_0" }, new(ExpertId.Parse("mail")) { CacheType = "q8_0" });
    }

    [SkippableFact]
    public async Task A_mix_that_adds_nothing_is_named_and_left_to_one_model()
    {
        // The bundled gate knows these names, but not these models.
        await _mesh.StartAsync([.. Chat, new { name = "code", path = Smol }, new { name = "unix", path = Smol }]);
        await _mesh.OfferAsync(CauseKind.UselessMix, TrafficAsync);
        await _mesh.CureAsync();
        Assert.DoesNotContain("\"background\"", await _mesh.Home.AskAsync("/mesh/requests?background=true"));
        await _mesh.MeasureAsync(TrafficAsync);
        Assert.Matches("""replicas":\[{[^{}]*}]""", await _mesh.Home.AskAsync("/mesh/requests"));

        Task TrafficAsync() => RepeatAsync(8, i => _mesh.ChatAsync("mesh", $"Tell story {i}.", tokens: 24));
    }

    [SkippableFact]
    public async Task A_short_keep_alive_is_named_and_its_cure_is_undone_when_requests_are_refused()
    {
        await _mesh.StartAsync([new { name = "chat", path = Smol, keep_alive = 0 }]);
        await _mesh.OfferAsync(CauseKind.KeepAlive, () => RepeatAsync(8, _ => _mesh.ChatAsync("chat", "Hello", tokens: 1)));
        await _mesh.CureAsync();
        await Eventually.HoldsAsync(async () => (await _mesh.ExpectAsync(CauseKind.KeepAlive))!.Cure.Change is null, "it is not offered again");
        // Refusals are counted, so this verdict is the same at any speed.
        var tooLong = new { model = "chat", messages = new[] { new { role = "user", content = Text(1, 10_000) } } };
        var run = await _mesh.TrialAsync(async () => Assert.StartsWith("400", await _mesh.Home.AskAsync("/v1/chat/completions", tooLong)));
        Assert.Matches("^undone: .* requests were refused", $"{run.GetProperty("outcome")}: {run.GetProperty("summary")}");
        Assert.Empty(await _mesh.TuningsAsync());
        await _mesh.ChatAsync("chat", "Hello");
        await Eventually.HoldsAsync(async () => (await _mesh.Home.AskAsync("/api/ps")).EndsWith("[]}", StringComparison.Ordinal), "it is unloaded");
    }

    [SkippableFact]
    public async Task A_queue_beside_an_idle_machine_is_named_and_a_replica_is_tried()
    {
        await _mesh.StartAsync(Chat, Gateway());
        await _mesh.JoinAsync();
        await _mesh.ChatAsync("chat", "Hello");
        var seed = 0;
        Assert.Contains("while 'laptop' is idle", (await _mesh.OfferAsync(CauseKind.Queue, TrafficAsync)).Text);

        await _mesh.CureAsync();

        await _mesh.MeasureAsync(TrafficAsync);
        Assert.Contains("laptop.chat", await _mesh.Home.AskAsync("/mesh/requests?machine=laptop"));

        Task TrafficAsync() => Task.WhenAll(Enumerable.Range(0, 24).Select(_ => _mesh.ChatAsync("chat", Text(seed++, 20), tokens: 16)));
    }

    [SkippableFact]
    public async Task A_prompt_whose_start_keeps_changing_is_named()
    {
        await _mesh.StartAsync(Chat);
        await RepeatAsync(4, i => _mesh.ChatAsync("chat", "Sum it up.", system: $"It is {8 + i}:00. {Text(1, 500)}"));
        await _mesh.ExpectAsync(CauseKind.ChangingPrompt);
        Assert.Contains("keeps changing", await _mesh.Home.RunAsync("selfprompt", "run"));
        Assert.Contains("keeps changing", await _mesh.Home.RunAsync("selfprompt", "ask", "Why was it slow?"));
        Assert.Contains("keeps changing", await _mesh.AskAgentByGrpcAsync("Why was it slow?"));
        Assert.Matches("4 .* chat .* R+W* +token limit, start changed", await _mesh.Home.RunAsync("requests"));
    }

    [SkippableFact]
    public async Task Thinking_that_uses_up_the_limit_is_named()
    {
        var template = Need("families/templates-without-cases/qwq.jinja");
        await _mesh.StartAsync([new { name = "chat", path = Need("families/models/qwen3.gguf"), chat_template = template }]);
        await RepeatAsync(4, i => _mesh.ChatAsync("chat", $"Riddle {i}", tokens: 100));
        await _mesh.ExpectAsync(CauseKind.Thinking);
    }

    [SkippableFact]
    public async Task A_model_that_left_the_GPU_is_named_and_a_shorter_context_is_tried()
    {
        TestGpu.SkipIfMissing();
        _mesh.UseGpu();
        await _mesh.StartAsync([new { name = "chat", path = _mesh.LongModel(), contextLength = 16_384 }], SmallGpu);
        await _mesh.LoadedAsync();
        var cause = await _mesh.OfferAsync(CauseKind.LeftGpu, TrafficAsync);
        Assert.Matches(@"has only \d of 5 layers on the GPU", cause.Text);
        Assert.Contains("context of 'chat' to 4,096", cause.Cure.Text);

        await _mesh.CureAsync();

        await Eventually.HoldsAsync(
            async () => $"{(await _mesh.FirstExpertAsync()).GetProperty("gpu_layers")}" == "5", "all layers fit", Running.Limit);
        await _mesh.MeasureAsync(TrafficAsync);

        Task TrafficAsync() => RepeatAsync(12, _ => _mesh.ChatAsync("chat", "Hello"));
    }

    [SkippableFact]
    public async Task A_cache_that_left_the_GPU_is_named()
    {
        TestGpu.SkipIfMissing();
        // A software GPU would read for many minutes, so it gets the conversation from the disk.
        object[] experts = [new { name = "chat", path = _mesh.LongModel() }];
        await _mesh.StartAsync(experts, "--Mesh:Gpu=off");
        await _mesh.ChatAsync("chat", Text(1, 8000));
        _mesh.UseGpu();
        await _mesh.StartAsync(experts, SmallGpu);
        await _mesh.LoadedAsync();

        await RepeatAsync(6, _ => _mesh.ChatAsync("chat", Text(1, 8000)));

        Assert.StartsWith("The cache of 'chat' has left the GPU", (await _mesh.ExpectAsync(CauseKind.LeftGpu))!.Text);
    }

    [SkippableFact]
    public async Task A_slow_link_in_a_chain_is_named()
    {
        Skip.If(HomeNetwork.Missing is not null, HomeNetwork.Missing);
        using var network = new HomeNetwork();
        await network.MakeAsync();
        await using var mesh = new PlantedMesh();
        await mesh.StartAsync([new { name = "chat", path = Smol, split = true }], Gateway(network));
        await mesh.JoinAsync(network);
        await mesh.Home.AnswersAsync("chat", "^200");
        network.Line.Delay = TimeSpan.FromMilliseconds(50);
        await RepeatAsync(3, i => mesh.ChatAsync("chat", $"Tell story {i}.", tokens: 32));
        Assert.Contains("a slow link to 'laptop'", (await mesh.ExpectAsync(CauseKind.SlowLink))!.Text);
    }

    /// <summary>The budget has room for one of the two.</summary>
    private Task StartRivalsAsync() => _mesh.StartAsync(Rivals(), [.. Gateway(), "--Mesh:Worker:MemoryBudget=300000000"]);

    private object[] Rivals() => [.. Chat, new { name = "mail", path = _mesh.Copy(Smol) }];

    private Task AskRivalsAsync() => RepeatAsync(12, i => _mesh.ChatAsync(i % 2 == 0 ? "chat" : "mail", "Hello", tokens: 1));

    /// <summary>The cure must end the evictions whatever the verdict is, and must stay exactly if the trial is kept.</summary>
    private async Task CureRivalsAsync(params ModelTuning[] cure)
    {
        await _mesh.CureAsync();
        Assert.Equal(cure, await _mesh.TuningsAsync());

        var isKept = await _mesh.MeasureAsync(AskRivalsAsync);

        Assert.Equal(isKept ? cure : [], await _mesh.TuningsAsync());
        // The rivals are asked in turns, so without the cure each request waits for a load.
        Assert.Contains("....", await LoadsAsync());
        if (!isKept)
            return;
        await AskRivalsAsync();
        Assert.EndsWith(new('.', 12), await LoadsAsync());

        // One character for each request, oldest first: L if it waited for a load.
        async Task<string> LoadsAsync() =>
            string.Concat((await _mesh.RequestsAsync()).Select(one => one.Replicas.Any(work => work.Load is not null) ? 'L' : '.'));
    }

    private static async Task RepeatAsync(int times, Func<int, Task> ask)
    {
        for (var i = 0; i < times; i++)
            await ask(i);
    }
}
