using System.Text.RegularExpressions;
using Mesh.Contracts.Records;
using Mesh.EndToEnd.Tests.Hosts;
using Mesh.Testing;
using static Mesh.EndToEnd.Tests.Waiting.PlantedMesh;

namespace Mesh.EndToEnd.Tests.Waiting;

/// <summary>Each cause in a real mesh. A cause needs its own settings, so each test starts one.</summary>
[Trait("Tier", "Full")]
public sealed class PlantedCauseTests : IAsyncLifetime
{
    private readonly PlantedMesh _mesh = new();

    private static object[] Chat => [new { name = "chat", path = Smol }];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _mesh.DisposeAsync().AsTask();

    [SkippableFact]
    public async Task Models_that_evict_each_other_are_named_and_one_moves()
    {
        await _mesh.StartAsync([.. Chat, new { name = "mail", path = _mesh.Copy(Smol) }], [.. Gateway(), "--Mesh:Worker:MemoryBudget=300000000"]);
        await TrafficAsync();
        Assert.Contains("raise Mesh__Worker__MemoryBudget", (await _mesh.ExpectAsync(CauseKind.Eviction))!.Cure.Text);
        await _mesh.JoinAsync();
        Assert.Matches("1. .* lost: 'chat' and 'mail' evict each other .* Cure: Move 'chat' to 'laptop'", await _mesh.Home.RunAsync("why"));
        Assert.Contains("after an eviction", await _mesh.Home.RunAsync("why", "6"));
        Assert.StartsWith("No request with this id", await _mesh.Home.RunAsync(1, "why", "999"));
        await _mesh.CureAsync();
        Assert.StartsWith("kept", await _mesh.OutcomeAsync(TrafficAsync));

        Task TrafficAsync() => RepeatAsync(12, i => _mesh.ChatAsync(i % 2 == 0 ? "chat" : "mail", "Hello", tokens: 1));
    }

    [SkippableFact]
    public async Task A_mix_that_adds_nothing_is_named_and_left_to_one_model()
    {
        // The bundled gate knows these names, but not these models.
        await _mesh.StartAsync([.. Chat, new { name = "code", path = Smol }, new { name = "unix", path = Smol }]);
        await TrafficAsync();
        await _mesh.ExpectAsync(CauseKind.UselessMix);
        await _mesh.CureAsync();
        Assert.DoesNotContain("\"background\"", await _mesh.Home.AskAsync("/mesh/requests?background=true"));
        Assert.StartsWith("kept", await _mesh.OutcomeAsync(TrafficAsync));

        Task TrafficAsync() => RepeatAsync(8, i => _mesh.ChatAsync("mesh", $"Tell story {i}.", tokens: 24));
    }

    [SkippableFact]
    public async Task A_short_keep_alive_is_named_and_its_cure_is_undone_when_the_gain_is_missing()
    {
        await _mesh.StartAsync([new { name = "chat", path = Smol, keep_alive = 0 }]);
        await RepeatAsync(8, _ => _mesh.ChatAsync("chat", "Hello", tokens: 1));
        await _mesh.ExpectAsync(CauseKind.KeepAlive);
        await _mesh.CureAsync();
        await Eventually.HoldsAsync(async () => (await _mesh.ExpectAsync(CauseKind.KeepAlive))!.Cure.Change is null, "it is not offered again");
        // Now the clients unload the model themselves, and crowd it too.
        var outcome = await _mesh.OutcomeAsync(() =>
            Task.WhenAll(Enumerable.Range(0, 12).Select(i => _mesh.ChatAsync("chat", Text(i, 8), tokens: 1, keepAlive: 0))));
        Assert.Contains("undone", outcome);
        await _mesh.ChatAsync("chat", "Hello");
        await Eventually.HoldsAsync(async () => (await _mesh.Home.AskAsync("/api/ps")).EndsWith("[]}", StringComparison.Ordinal), "it is unloaded");
    }

    [SkippableFact]
    public async Task A_queue_beside_an_idle_machine_is_named_and_the_printed_command_works()
    {
        await _mesh.StartAsync(Chat, Gateway());
        await _mesh.JoinAsync();
        await _mesh.ChatAsync("chat", "Hello");
        await Task.WhenAll(Enumerable.Range(0, 24).Select(i => _mesh.ChatAsync("chat", Text(i, 20), tokens: 16)));
        var cause = (await _mesh.ExpectAsync(CauseKind.Queue))!;
        Assert.Contains("while 'laptop' is idle", cause.Text);
        await _mesh.Home.DecideAsync(Regex.Match(cause.Cure.Change!.Command, "^mesh propose (.*) --reason").Groups[1].Value.Split(' '));
        await Eventually.HoldsAsync(
            async () => (await _mesh.Home.AskAsync("/mesh/experts")).Contains("\"replica_of\":\"chat\"", StringComparison.Ordinal),
            "it has a replica");
    }

    [SkippableFact]
    public async Task A_prompt_whose_start_keeps_changing_is_named()
    {
        await _mesh.StartAsync(Chat);
        await RepeatAsync(4, i => _mesh.ChatAsync("chat", "Sum it up.", system: $"It is {8 + i}:00. {Text(1, 500)}"));
        await _mesh.ExpectAsync(CauseKind.ChangingPrompt);
        Assert.Contains("keeps changing", await _mesh.Home.RunAsync("selfprompt", "run"));
        Assert.Contains("keeps changing", await _mesh.Home.RunAsync("selfprompt", "ask", "Why was it slow this morning?"));
        Assert.Matches("4 .* chat .* R+W* +token limit, start changed", await _mesh.Home.RunAsync("requests"));
    }

    [SkippableFact]
    public async Task Thinking_that_uses_up_the_limit_is_named()
    {
        var template = Shared("families", "templates-without-cases", "qwq.jinja");
        await _mesh.StartAsync([new { name = "chat", path = Shared("families", "models", "qwen3.gguf"), chat_template = template }]);
        await RepeatAsync(4, i => _mesh.ChatAsync("chat", $"Riddle {i}", tokens: 100));
        await _mesh.ExpectAsync(CauseKind.Thinking);
    }

    [SkippableFact]
    public async Task A_model_that_left_the_GPU_is_named()
    {
        TestGpu.SkipIfMissing();
        _mesh.Home.Set([.. TestGpu.Variables.Select(variable => $"{variable.Key}={variable.Value}")]);
        await _mesh.StartAsync(Chat, "--Mesh:Inference:GpuBudget=160000000");
        await RepeatAsync(4, _ => _mesh.ChatAsync("chat", "Hello", tokens: 2));
        Assert.Matches(@"has only \d+ of 31 layers on the GPU", (await _mesh.ExpectAsync(CauseKind.LeftGpu))!.Text);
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

    private static async Task RepeatAsync(int times, Func<int, Task> ask)
    {
        for (var i = 0; i < times; i++)
            await ask(i);
    }
}
