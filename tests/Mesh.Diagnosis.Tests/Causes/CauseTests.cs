using Mesh.Contracts.Records;

namespace Mesh.Diagnosis.Tests.Causes;

public sealed class CauseTests
{
    private static ScriptedDay Desk(double budget = 16, double gpu = 0) => new ScriptedDay().Machine("desk", budget, gpu, isWorker: true);

    private static WaitCause Only(ScriptedDay day, CauseKind kind, string? command)
    {
        var cause = Assert.Single(day.Explain().Causes);
        Assert.Equal((kind, command), (cause.Kind, cause.Cure.Change?.Command["mesh propose ".Length..].Split(" --reason")[0]));
        return cause;
    }

    [Fact]
    public void Of_two_models_that_evict_each_other_the_smaller_one_moves()
    {
        var day = Desk(6).Machine("laptop").Model("chat", "desk").Model("code", "desk", 3).Swap("chat", "code");
        var cause = Only(day, CauseKind.Eviction, "model code --on=laptop");
        Assert.Equal(("'chat' and 'code' evict each other on 'desk'. 10 requests waited for a load.", 100), (cause.Text, cause.LostSeconds));
        Assert.Equal(["desk", "laptop"], cause.Cure.Change!.Machines);
        Assert.Equal(5, cause.Cure.Change.Replay.After, 3);
    }

    [Fact]
    public void No_model_moves_to_an_untrusted_machine_or_to_another_worker_of_its_computer()
    {
        var day = Desk(6).Machine("stranger", isOwn: false).Machine("second", 6, computer: "desk").Model("chat", "desk").Model("code", "desk");
        Assert.StartsWith("They need 8.0 GiB together, and the memory budget is 6.0 GiB.",
            Only(day.Swap("chat", "code"), CauseKind.Eviction, null).Cure.Text);
    }

    [Fact]
    public void No_model_moves_where_it_would_evict_another()
    {
        var day = Desk(6).Machine("laptop", 6).Model("chat", "desk").Model("code", "desk").Model("mail", "laptop").Swap("chat", "code");
        for (var i = 0; i < 12; i++)
            day.Ask("mail", 30 + 60 * i, record => record with { LoadSeconds = i == 0 ? 10 : 0 },
                work => work with { Load = i == 0 ? LoadReason.First : null });
        Only(day, CauseKind.Eviction, null);
    }

    [Fact]
    public void Every_load_counts_also_before_a_long_answer()
    {
        var day = Desk(6).Model("chat", "desk").Model("code", "desk")
            .AskOften("chat", record => record with { LoadSeconds = 0.3 }, work => work with { Load = LoadReason.Evicted, EvictedBy = "code" });
        Assert.Equal(12, Only(day, CauseKind.Eviction, null).Requests);
    }

    [Fact]
    public void Smaller_caches_let_two_long_conversations_stay() => Only(
        Desk(13).Model("chat", "desk").Model("code", "desk").Swap("chat", "code", 30_000), CauseKind.Eviction, "model chat code --cache-type=q8_0");

    [Theory, InlineData(null, "model chat --keep-alive=1800"), InlineData(60.0, null)]
    public void A_short_keep_alive_is_raised_unless_the_client_sends_it(double? sent, string? command) => Only(
        Desk().Model("chat", "desk", keepAlive: 60)
            .AskOften("chat", record => record with { LoadSeconds = 5, KeepAliveSeconds = sent }, work => work with { Load = LoadReason.Expired }),
        CauseKind.KeepAlive, command);

    [Fact]
    public void One_long_prompt_that_is_read_again_is_named()
    {
        var day = Desk().Model("chat", "desk").AskOften("chat").Ask("chat", 4000, record =>
            record with { Key = "ide", PromptTokens = 30_000, ReadSeconds = 150, CacheMiss = new(MissReason.StartChanged, 29_000, 14) });
        var cause = Only(day, CauseKind.ChangingPrompt, null);
        Assert.EndsWith("from the key 'ide' keeps changing near token 14, so 1 request read 29,000 tokens again.", cause.Text);
        Assert.Equal(145, cause.LostSeconds);
    }

    [Theory, InlineData(MissReason.Evicted), InlineData(MissReason.Unloaded), InlineData(MissReason.OtherMachine), InlineData(MissReason.Off)]
    public void A_lost_cache_is_named(MissReason reason) =>
        Only(Desk().Model("chat", "desk").AskOften("chat", record => record with { CacheMiss = new(reason, 190) }), CauseKind.LostCache, null);

    [Theory, InlineData(true, "replicas chat 2"), InlineData(false, "model chat --on=desk --on=spare")]
    public void A_queue_beside_an_idle_machine_gets_a_replica(bool isWorker, string command) => Assert.Contains(
        "while 'spare' is idle",
        Only(Desk().Machine("spare", isWorker: isWorker).Model("chat", "desk").Crowd("chat"), CauseKind.Queue, command).Text);

    [Fact]
    public void Requests_that_share_a_batch_are_not_said_to_queue() => Assert.StartsWith("Requests for 'chat' slow each other down",
        Only(Desk().Machine("spare", isWorker: true).Model("chat", "desk").Crowd("chat"), CauseKind.Queue, "replicas chat 2").Text);

    [Fact]
    public void Full_batches_beside_busy_or_small_machines_are_no_fault() => Assert.Empty(
        Desk().Machine("busy").Machine("small", 2).Model("chat", "desk").Model("code", "busy").Crowd("chat").Crowd("code").Explain().Causes);

    [Fact]
    public void A_fixed_number_of_slots_gains_nothing_by_a_replica()
    {
        var day = Desk().Machine("spare").Model("chat", "desk");
        day.Limits = day.Limits with { MaxConcurrent = 1, ConcurrentGrows = false };
        for (var i = 0; i < 8; i++)
            day.Ask("chat", 0, record => record with { QueueSeconds = 5 * i });
        Assert.StartsWith("Requests for 'chat' queue up", Only(day, CauseKind.Queue, null).Text);
        Assert.StartsWith("Mesh__Router__MaxConcurrent allows only 1 request", Only(day, CauseKind.Queue, null).Cure.Text);
    }

    [Fact]
    public void A_wait_for_a_budget_asks_for_no_other_machine()
    {
        var day = Desk().Machine("spare").Model("chat", "desk").AskOften("chat", record => record with { QueueSeconds = 30, BudgetSeconds = 30 });
        Assert.StartsWith("Send a lower max_tokens", Only(day, CauseKind.Budget, null).Cure.Text);
    }

    [Fact]
    public void A_cache_that_left_the_GPU_gets_smaller() => Only(
        Desk(gpu: 8).Model("chat", "desk", offload: new("GPU", 33, 33, 0) { CacheTokens = 8192 })
            .AskOften("chat", record => record with { PromptTokens = 40_000 }, work => work with { Gpu = new(33, 33, true) }),
        CauseKind.LeftGpu, "model chat --cache-type=q8_0");

    /// <summary>The driver may have crashed, so a smaller model is no cure.</summary>
    [Fact]
    public void A_model_without_any_layer_there_points_to_the_reason() => Assert.StartsWith("`mesh ps` says why", Only(
        Desk(gpu: 8).Model("chat", "desk", offload: new("cpu", 0, 33, 0))
            .AskOften("chat", work: work => work with { Gpu = new(0, 33, false) }),
        CauseKind.LeftGpu, null).Cure.Text);

    [Fact]
    public void An_unused_context_gives_its_room_to_layers() => Only(
        Desk(gpu: 6).Model("chat", "desk", offload: new("GPU", 16, 33, 0) { CacheTokens = 65_536 })
            .AskOften("chat", work: work => work with { Gpu = new(16, 33, false) }),
        CauseKind.LeftGpu, "model chat --context=4096");

    [Fact]
    public void Only_the_slow_link_of_a_chain_is_named() => Assert.Equal(
        "The chain of 'chat' has a slow link to 'attic'. It takes 40 of each token's 101 ms.",
        Only(
            Desk().Model("chat", "desk")
                .AskOften("chat", work: work => work with { Stages = [new("desk", 20, 0), new("near", 20, 1), new("attic", 20, 40)] }),
            CauseKind.SlowLink, null).Text);

    [Theory, InlineData("mesh", "voters chat"), InlineData("it's; rm", @"voters chat --ensemble='it'\''s; rm'")]
    public void A_mix_that_adds_nothing_is_left_to_one_model(string name, string command) =>
        Assert.Equal(30, Only(Mixed(name, agreed: 79), CauseKind.UselessMix, command).LostSeconds);

    [Fact]
    public void A_mix_that_changes_tokens_or_has_specialists_stays()
    {
        Assert.Empty(Mixed("mesh", agreed: 70).Explain().Causes);
        var day = Mixed("mesh", agreed: 80);
        day.Models["code"] = day.Models["code"] with { IsSpecialist = true };
        Assert.Empty(day.Explain().Causes);
    }

    [Theory, InlineData(RequestOutcome.Length, 80, true), InlineData(RequestOutcome.Length, 20, false), InlineData(RequestOutcome.Finished, 75, false)]
    public void Thinking_is_named_if_it_left_no_room_for_the_answer(RequestOutcome outcome, int thought, bool isNamed) => Assert.Equal(
        isNamed ? [CauseKind.Thinking] : [],
        Desk().Model("chat", "desk").AskOften("chat", record => record with { Outcome = outcome, ReasoningTokens = thought })
            .Explain().Causes.Select(cause => cause.Kind));

    private static ScriptedDay Mixed(string name, int agreed)
    {
        var day = Desk().Model("chat", "desk").Model("code", "desk");
        day.Ensembles[name] = ["chat", "code"];
        return day.AskOften(name, work: work => work with { AgreedTokens = work.Expert == "chat" ? agreed : 50 });
    }
}
