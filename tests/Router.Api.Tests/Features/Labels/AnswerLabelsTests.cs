using Mesh.Contracts.Labels;
using Mesh.Features.Labels;
using Mesh.Store;
using Microsoft.Extensions.Logging.Abstractions;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Labels;

public sealed class AnswerLabelsTests : IDisposable
{
    private readonly TestStore _store = new();

    [Fact]
    public void The_oldest_answers_are_forgotten_and_quarantines_stay()
    {
        using var writer = new JournalWriter(_store, TimeProvider.System, NullLogger<JournalWriter>.Instance);
        var labels = new AnswerLabels(new(_store, writer, TimeProvider.System, NullLogger<SharedJournal>.Instance));
        Assert.True(labels.Quarantine(Key(-1), "It is a trap."));
        for (var i = 0; i <= AnswerLabels.MaxAnswers; i++)
            labels.Remember($"chatcmpl-{i}", [Key(i)], new(Label.External));
        Assert.Null(labels.Find(Key(0)));
        Assert.Null(labels.Of("chatcmpl-0"));
        Assert.Equal(new KnownLabel(Label.External), labels.Find(Key(1)));
        Assert.Equal(new KnownLabel(Label.Quarantined, "It is a trap."), labels.Find(Key(-1)));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task The_journal_has_an_end_and_many_answers_push_out_no_quarantine()
    {
        using var writer = new JournalWriter(_store, TimeProvider.System, NullLogger<JournalWriter>.Instance);
        var labels = new AnswerLabels(new(_store, writer, TimeProvider.System, NullLogger<SharedJournal>.Instance));
        labels.Quarantine(Key(-1), "It is a trap.");
        for (var i = 0; i < AnswerLabels.MaxAnswers + 600; i++)
            labels.Remember($"chatcmpl-{i}", [Key(i)], new(Label.External));
        await writer.StartAsync(default);
        await writer.RunRoundAsync(TimeSpan.FromMinutes(2), default);

        using var journal = new SharedJournal(_store, writer, TimeProvider.System, NullLogger<SharedJournal>.Instance);
        var next = new AnswerLabels(journal);
        await journal.StartAsync(default);
        Assert.True(await next.CatchUpAsync(default(CancellationToken)));
        Assert.Equal((Label.Quarantined, Label.External), (next.Find(Key(-1))?.Label, next.Of("chatcmpl-9000")?.Label));
        Assert.InRange(await _store.CountAsync("router_journal"), AnswerLabels.MaxAnswers, AnswerLabels.MaxAnswers + 258);
    }

    public void Dispose() => _store.Dispose();

    private static string Key(int value) => $"{value:x64}";
}
