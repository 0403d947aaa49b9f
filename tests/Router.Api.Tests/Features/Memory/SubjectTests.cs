using Mesh.Contracts.Labels;
using Mesh.Features;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using static Router.Api.Tests.Features.Memory.MemoryCalls;

namespace Router.Api.Tests.Features.Memory;

/// <summary>Memories in conversations. A talk is the user's messages, with "|" between them.</summary>
public sealed class SubjectTests(SubjectTests.Host host) : IClassFixture<SubjectTests.Host>, IAsyncLifetime
{
    private const string Van = "Where is the blue van parked?", Place = "Behind hall 7.";

    private HttpClient Client => host.Router.Client;

    public Task InitializeAsync() => Client.ForgetAsync("?all=true");

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData("Describe the blue van.", "Describe the red van.", "Where is it parked?", Van)]
    [InlineData("What is Grafana?", "What is Kibana?", "What is the admin password?", "What is the admin password of Grafana?")]
    [InlineData("I need help with nginx", "I need help with caddy", "Where are its logs?", "Where are the nginx logs?")]
    [InlineData("Erzähl mir vom Lieferwagen.", "Erzähl mir vom Gabelstapler.", "Wo steht er nachts?", "Wo steht der Lieferwagen nachts?")]
    [InlineData("Háblame del camión de reparto.", "Háblame del camión de basura.", "¿A qué hora sale?", "¿A qué hora sale el camión de reparto?")]
    [InlineData("Parle-moi du camion bleu.", "Parle-moi du camion rouge.", "Où est-il garé ?", "Où le camion bleu est-il garé ?")]
    [InlineData("Расскажи о школьном автобусе.", "Расскажи о рейсовом автобусе.", "Где он стоит ночью?", "Где школьный автобус стоит ночью?")]
    [InlineData("介绍一下蓝色货车。", "介绍一下红色货车。", "它停在哪里？", "蓝色货车停在哪里？")]
    [InlineData("図書館について教えてください。", "体育館について教えてください。", "それはどこですか？", "図書館はどこですか？")]
    [InlineData("Kerro pakettiautosta.", "Kerro trukista.", "Missä sitä pidetään yöllä?", null)]
    public async Task A_follow_up_keeps_to_its_subject(string same, string other, string followUp, string? spelled)
    {
        var id = await CorrectAsync($"{same}|{followUp}");
        Assert.Null(await UsedAsync($"{other}|{followUp}"));
        Assert.Null(await UsedAsync($"{same}|{followUp}|Ok"));
        Assert.Equal(await CorrectAsync($"{other}|{followUp}"), await UsedAsync($"{other}|{followUp}"));
        Assert.Equal(id, await UsedAsync($"{same}|{followUp}"));
        if (spelled is null)
            return;
        Assert.Equal(id, await UsedAsync(spelled));
        await InitializeAsync();
        Assert.Equal(await Client.RememberAsync(Place, spelled), await UsedAsync($"{same}|{followUp}"));
        Assert.Null(await UsedAsync($"{other}|{followUp}"));
    }

    [Theory, InlineData(Van), InlineData("Who is the janitor?"), InlineData("Wann gibt es Kaffee?"), InlineData("Is it safe to drink tap water?"), InlineData("谁管钥匙？")]
    public async Task A_complete_question_does_not_depend_on_the_talk_around_it(string question)
    {
        Assert.Equal(await CorrectAsync($"Describe Grafana.|{question}"), await UsedAsync(question));
        await InitializeAsync();
        Assert.Equal(await Client.RememberAsync(Place, question), await UsedAsync($"Describe Grafana.|{question}"));
        Assert.Equal([await CorrectAsync($"Describe Grafana.|{question}")], await Client.ListAsync());
    }

    [Theory, InlineData(Chat), InlineData("/v1/messages"), InlineData("/api/chat"), InlineData("/v1/responses")]
    public async Task Every_API_finds_a_wrapped_follow_up_and_keeps_its_memory_until_it_is_deleted(string path)
    {
        var id = await CorrectAsync("Describe the blue van.|[08:01] Where is it parked?", sendsPrompt: true);
        Assert.Contains($"\"{Van}\"", await Client.GetStringAsync($"{Memories}/{id}"));
        var talk = "[09:30] Who drives the blue van?|[09:31] Where is it parked?";
        Assert.Equal(id, (await AskAsync(talk, path)).Used);
        for (var i = 0; i < 6; i++)
        {
            var before = host.Router.LastPrompt();
            Assert.Null((await AskAsync(talk += "|Ok", path)).Used);
            Assert.StartsWith(before, host.Router.LastPrompt());
        }
        await Client.ForgetAsync($"/{id}");
        await AskAsync(talk, path);
        Assert.DoesNotContain(Place, host.Router.LastPrompt());
    }

    [Fact]
    public async Task A_short_question_may_change_the_subject()
    {
        Assert.Equal(await Client.RememberAsync(Place, Van), await UsedAsync("What is the red van?|What is the blue van?|Where is it parked?"));
        Assert.Null(await UsedAsync("What is the blue van?|What is the red van?|Where is it parked?"));
    }

    [Fact]
    public async Task A_reminder_in_a_turn_of_its_own_hides_no_question() => Assert.Equal(await Client.RememberAsync(Place, Van),
        (await Client.CallAsync(Chat, new { messages = new[] { Turn("user", Van), Turn("user", "<reminder>Be brief.</reminder>") } })).Used);

    [Fact]
    public async Task A_new_memory_does_not_enter_turns_that_had_none()
    {
        await CorrectAsync($"Hello|{Van}");
        await AskAsync($"Hello|{Van}|Ok");
        Assert.DoesNotContain(Place, host.Router.LastPrompt());
    }

    [Fact]
    public async Task A_talk_that_began_elsewhere_gets_its_memory_with_its_label_until_that_is_blocked()
    {
        const string Text = "In the yard.", Talk = $"Hey|{Van}|Ok";
        await Client.CallAsync(Memories, new { question = Van, correction = Text, label = "external" });
        Assert.Equal("external", (await AskAsync(Talk)).Label);
        Assert.Contains(Text, host.Router.LastPrompt());
        await AskAsync(Talk, memory: false);
        Assert.DoesNotContain(Text, host.Router.LastPrompt());
        host.Router.Services.GetRequiredService<IValueQuarantine>().Quarantine(ValueHash.Of(Text), "It is bad.");
        await AskAsync(Talk);
        Assert.DoesNotContain(Text, host.Router.LastPrompt());
    }

    [Fact]
    public async Task An_earlier_memory_that_does_not_fit_makes_room_for_that_of_the_last_question()
    {
        await Client.RememberAsync(string.Concat(Enumerable.Repeat(Correction, 80)));
        Assert.Equal(await Client.RememberAsync(Place, Van), await UsedAsync($"{Question}|{Van}"));
    }

    private async Task<string?> UsedAsync(string talk) => (await AskAsync(talk)).Used;

    private async Task<string> CorrectAsync(string talk, bool sendsPrompt = false) => (await Client.CallAsync("/mesh/feedback",
        new { completion_id = (await AskAsync(talk)).Id, correction = Place, prompt = sendsPrompt ? talk.Split('|')[^1] : null })).Used!;

    private Task<Answered> AskAsync(string talk, string path = Chat, bool memory = true) => Client.CallAsync(path, new Dictionary<string, object>
    {
        ["model"] = "mesh",
        ["stream"] = false,
        ["mesh"] = new { memory },
        [path == "/v1/responses" ? "max_output_tokens" : "max_tokens"] = 16,
        [path == "/v1/responses" ? "input" : "messages"] = talk.Split('|').SelectMany(text => new[] { Turn("user", text), Turn("assistant", "Yes.") }).SkipLast(1),
    });

    public sealed class Host : IAsyncLifetime
    {
        private readonly TemporaryFolder _data = new();

        internal RouterHost Router { get; private set; } = null!;

        public async Task InitializeAsync() => Router = await RouterHost.StartAsync(settings: $"--Mesh:Data={_data.Path}");

        public async Task DisposeAsync()
        {
            await Router.DisposeAsync();
            _data.Dispose();
        }
    }
}
