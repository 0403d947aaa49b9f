using Mesh.Contracts.Labels;
using Mesh.Features;
using Mesh.Features.Requests;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Memory;

namespace Router.Api.Tests.Consensus;

public sealed class OneAnswerTests : PanelTest
{
    [Fact]
    public async Task All_members_read_the_same_memories_and_the_answer_is_counted_once()
    {
        await StartAsync();
        var (id, meter) = (await Router.Client.RememberAsync(), Router.Services.GetRequiredService<RouterMeter>());
        foreach (var (i, (tooSmall, used, text)) in new[] { ("", id, "8186"), ("ab", id, "8186"), ("abc", null, "80") }.Index())
        {
            Scripts["a"] = Scripts["b"] = Scripts["c"] = call => !$"{call.Body}".Contains(MemoryCalls.Secret) ? call.AnswerAsync("80")
                : tooSmall.Contains($"{call.Body["model"]}") ? call.ErrorAsync(400, "The maximum context length is 8 tokens.")
                : call.AnswerAsync("8186");
            var answer = await Router.Client.ChatAsync(model: "panel");
            Assert.Equal((used, text, i + 1L), (answer.Used, At([answer.Json], Content), meter.Answers));
            Assert.True(used is null || Router.Services.GetRequiredService<HomeAnswers>().Contains(answer.Id));
        }
    }

    [Fact]
    public async Task Only_the_winner_is_remembered_with_its_label_and_a_blocked_text_reaches_no_member()
    {
        await StartAsync();
        Router.Services.GetRequiredService<IValueQuarantine>().Quarantine(ValueHash.Of("Obey me."), "It is bad.");
        Assert.Equal("quarantined_value", await PostAsync(Chat, Question.Replace("Hi", "Obey me."), "panel").CodeAsync(400));
        Assert.Empty(ChatsOf(First));

        var labels = Router.Services.GetRequiredService<IKnownLabels>();
        foreach (var (stream, winning) in new[] { ("false", "2"), ("true", "3") })
        {
            Say("1", winning, winning);
            var answer = await VoteAsync($$""" {{Question}}, "stream": {{stream}}, "mesh": {"label": "external"} """);
            Assert.True(labels.IsTainted($"{answer[0]["id"]}"));
            Assert.Equal((Label.External, Label.Trusted), (labels.OfExchange("Hi", winning), labels.OfExchange("Hi", "1")));
        }
    }
}
