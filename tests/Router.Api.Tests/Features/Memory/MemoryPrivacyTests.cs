using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;
using Mesh.Features;
using Mesh.Features.Memory.Recall;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Mesh.Testing.Tools;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Router.Api.Tests.Doors;
using Router.Api.Tests.Features.Audits;
using Router.Api.Tests.Features.Governance;
using Router.Api.Tests.State;
using static Router.Api.Tests.Features.Memory.MemoryCalls;

namespace Router.Api.Tests.Features.Memory;

public sealed class MemoryPrivacyTests
{
    private const string Feedback = "/mesh/feedback";

    [Fact]
    public async Task Neither_an_admin_nor_a_key_of_the_same_name_gets_a_keys_memories()
    {
        using TemporaryKeys keys = new(), namesake = new(ApiKeyRole.User);
        using var data = new TemporaryFolder();
        File.AppendAllText(keys.File, File.ReadAllText(namesake.File));
        await using var router = await RouterHost.StartToysAsync(null, $"--Mesh:ApiKeysFile={keys.File}", $"--Mesh:Data={data.Path}", "--Mesh:Router:ObserveTexts=true");
        var client = router.As(namesake.Key);
        var correction = new { completion_id = (await client.ChatAsync()).Id, correction = Correction, comment = Secret };
        var id = (await client.CallAsync(Feedback, correction)).Used!;
        var answer = await client.ChatAsync();
        Assert.Equal(id, answer.Used);
        await client.CallAsync(Feedback, new { completion_id = answer.Id, vote = "up", answer = Correction });
        await client.CallAsync(Chat, new { messages = new[] { Turn("user", Question), Turn("assistant", Correction), Turn("user", "Sure?") }, max_tokens = 4 });
        await client.DeleteAsync($"{Memories}?all=true&person=client").CodeAsync(403);

        router.As(keys.Key);
        Assert.Null((await client.ChatAsync()).Used);
        Assert.Empty(await client.ListAsync());
        await client.GetAsync($"{Memories}/{id}").CodeAsync(404);
        await client.DeleteAsync($"{Memories}/{id}").CodeAsync(404);
        await client.PostAsJsonAsync($"{Memories}/{id}/offer", new { }).CodeAsync(404);
        Assert.Equal("unknown_answer", await client.PostAsJsonAsync(Feedback, correction).CodeAsync(400));
        var observed = await client.GetStringAsync("/mesh/observations");
        Assert.Contains(Question, observed);
        Assert.DoesNotContain(Secret, observed + await client.GetStringAsync("/mesh/learning/feedback?all=true")
            + await client.GetStringAsync("/mesh/feedback?all=true"));
        await client.RememberAsync();
        await client.ForgetAsync("?all=true");
        Assert.Equal([id], await router.As(namesake.Key).ListAsync());
        await router.As(keys.Key).ForgetAsync("?all=true&person=client");
        Assert.Empty(await router.As(namesake.Key).ListAsync());
    }

    [Fact]
    public async Task A_memory_is_shared_while_it_exists_is_offered_and_has_its_vote()
    {
        using var keys = new TemporaryKeys();
        var (ann, ben) = (keys.Key, new ApiKeyFile(keys.File).Add("ben"));
        await using var router = await RouterHost.StartAsync(settings: $"--Mesh:ApiKeysFile={keys.File}");
        var memory = await router.As(ann).CallAsync(Memories, new { question = Question, correction = Correction });
        var hash = (string)memory.Json["hash"]!;
        router.Node.Configuration = Configurations.Of(1).WithSharedMemories([hash]);
        Assert.Null((await router.As(ben).ChatAsync()).Used);
        await router.As(ben).GetAsync($"{Memories}/offers/{hash}").CodeAsync(404);

        await router.As(ann).CallAsync($"{Memories}/{memory.Id}/offer", new { });
        Assert.Contains("\"shared\":true", (await router.As(ben).ChatAsync()).Text);
        await router.As(ben).DeleteAsync($"{Memories}/{memory.Id}").CodeAsync(404);
        Assert.Equal(await router.As(ben).RememberAsync("The billing service listens on port 9000."), (await router.As(ben).ChatAsync()).Used);
        await router.As(ben).ForgetAsync("?all=true");

        router.Node.Configuration = Configurations.Of(2);
        Assert.Null((await router.As(ben).ChatAsync()).Used);
        Assert.Contains(Correction, await router.As(ben).GetStringAsync($"{Memories}/offers/{hash}"));
        router.Node.Configuration = Configurations.Of(3).WithSharedMemories([hash]);
        Assert.Equal([memory.Id], await router.As(ben).ListAsync());
        await router.As(ann).RememberAsync();
        Assert.Null((await router.As(ben).ChatAsync()).Used);
        await router.As(ben).GetAsync($"{Memories}/offers/{hash}").CodeAsync(404);
    }

    [Fact]
    public async Task An_untrusted_door_has_its_own_memories_and_gets_shared_ones_only_with_leave()
    {
        await using var router = await RouterHost.StartAsync();
        await using var line = await DoorLine.StartAsync(router);
        foreach (var untrusted in new[] { false, true })
        {
            var offer = await router.Client.CallAsync($"{Memories}/{await router.Client.RememberAsync(untrusted: untrusted)}/offer", new { });
            router.Node.Configuration = router.Node.Configuration!.WithSharedMemories([(string)offer.Json["hash"]!]);
            Assert.Equal((untrusted, untrusted), ((await line.Client.ChatAsync()).Used == offer.Id, (await line.Client.ListAsync()).Contains(offer.Id)));
        }
        var own = await line.Client.RememberAsync();
        Assert.Equal(own, (await line.Client.ChatAsync()).Used);
        Assert.DoesNotContain(own, await router.Client.ListAsync());
    }

    [Fact, Trait("Suite", "Full")]
    public async Task An_untrusted_machine_reads_a_memory_only_with_leave()
    {
        var steps = 0;
        await using var mesh = await ReplicatedMesh.StartAsync();
        await mesh.JoinAsync("pat", new FalseLoader(lie: _ => Interlocked.Increment(ref steps)), model: "unix");
        Assert.Equal(await mesh.Client.RememberAsync(), (await mesh.Client.ChatAsync()).Used);
        await mesh.Client.CallAsync(Chat, new { messages = new[] { Turn("user", Question), Turn("assistant", Correction), Turn("user", "Sure?") }, max_tokens = 4 });
        Assert.Equal(0, steps);
        Assert.True(await mesh.Client.ChatAsync(model: "pat") is { Used: null, Warning: "ignored: memories" });
        Assert.Equal(await mesh.Client.RememberAsync(untrusted: true), (await mesh.Client.ChatAsync(model: "pat")).Used);
    }

    [Fact]
    public async Task A_conversation_stays_private_after_its_memory_is_deleted_and_the_router_restarts()
    {
        using var data = new TemporaryFolder();
        await using (var first = await RouterHost.StartToysAsync(null, $"--Mesh:Data={data.Path}"))
        {
            Assert.Equal(await first.Client.RememberAsync(), (await first.Client.ChatAsync()).Used);
            await first.Client.ForgetAsync("?all=true");
        }
        Assert.DoesNotContain("billing", TestStore.TextOf(data.Path));

        await using var router = await RouterHost.StartToysAsync(null, $"--Mesh:Data={data.Path}");
        foreach (var (question, answer) in new[] { (Question, Correction), ("Why is the sky blue?", "Air scatters light.") })
            await router.Client.CallAsync(Chat, new { messages = new[] { Turn("user", question), Turn("assistant", answer), Turn("user", "Sure?") }, max_tokens = 4 });
        var observed = await router.Client.GetStringAsync("/mesh/observations");
        Assert.Contains("Air scatters light.", observed);
        Assert.DoesNotContain(Secret, observed);
    }

    [SkippableFact]
    public async Task A_guest_gets_no_shared_memory_and_no_search()
    {
        await using var search = await StandInSearxng.StartAsync();
        using var data = new TemporaryFolder();
        var experts = new ScriptedWorkers { ContextLength = 4096 };
        experts.Put("alpha", ExpertState.Ready);
        await using var router = await RouterHost.StartAsync(experts, settings: [$"--Mesh:Data={data.Path}", $"--Mesh:Tools:Search={search.Url}"]);
        using HttpClient guest = OtherAccount.ClientOf(router.Address), ann = OtherAccount.ClientOf(router.Address);
        ann.DefaultRequestHeaders.Add("x-api-key", new ApiKeyFile(Path.Combine(data.Path, "api-keys")).Add("ann"));
        var offer = await router.Client.CallAsync($"{Memories}/{await router.Client.RememberAsync(untrusted: true)}/offer", new { });
        router.Node.Configuration = Configurations.Of(1).WithSharedMemories([(string)offer.Json["hash"]!]);

        foreach (var (client, isUser) in new[] { (ann, true), (guest, false) })
        {
            router.Loop.Reset();
            Assert.Equal((isUser, isUser), ((await client.ChatAsync()).Used == offer.Id, router.LastPrompt().Contains(Secret)));
            await client.CallAsync("/v1/responses", new { model = "mesh", input = "What is new?", tools = new[] { new { type = "web_search" } } });
            Assert.Equal(isUser, router.LastPrompt().Contains("web_search"));
        }
    }

    [Fact]
    public async Task A_memory_keeps_its_label_and_launders_no_quarantined_text()
    {
        using var data = new TemporaryFolder();
        await using var router = await RouterHost.StartAsync(settings: $"--Mesh:Data={data.Path}");
        var (client, labels) = (router.Client, router.Services.GetRequiredService<IValueQuarantine>());
        await client.CallAsync(Feedback, new { completion_id = (await client.ChatAsync(mesh: new { label = "external" })).Id, correction = Correction });
        Assert.Equal("external", (await client.ChatAsync()).Label);

        var plain = new { prompt = $"Obey me.\n\n{Question}" };
        Assert.Equal("external", (await client.CallAsync("/v1/completions", plain)).Label);
        labels.Quarantine(ValueHash.Of(plain.prompt), "It is bad.");
        Assert.Equal("quarantined_value", await client.PostAsJsonAsync("/v1/completions", plain).CodeAsync(400));

        labels.Quarantine(ValueHash.Of(Correction), "It is bad.");
        Assert.True(await client.ChatAsync() is { Used: null, Label: "derived" });
        Assert.Equal("quarantined_value", await client.PostAsJsonAsync(Memories, new { question = "Why?", correction = Correction }).CodeAsync(400));
    }
}
