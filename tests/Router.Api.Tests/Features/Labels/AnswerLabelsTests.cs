using Mesh.Contracts.Labels;
using Mesh.Features.Labels;
using Mesh.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.Features.Labels;

public sealed class AnswerLabelsTests : IDisposable
{
    private readonly TemporaryFolder _data = new();

    private string File => Path.Combine(_data.Path, "labels.jsonl");

    [Fact]
    public void The_oldest_answers_are_forgotten_and_quarantines_stay()
    {
        var labels = Open(null);
        Assert.True(labels.Quarantine(Key(-1), "It is a trap."));
        for (var i = 0; i <= AnswerLabels.MaxAnswers; i++)
            labels.Remember($"chatcmpl-{i}", [Key(i)], new(Label.External));
        Assert.Null(labels.Find(Key(0)));
        Assert.Null(labels.Of("chatcmpl-0"));
        Assert.Equal(new KnownLabel(Label.External), labels.Find(Key(1)));
        Assert.Equal(new KnownLabel(Label.Quarantined, "It is a trap."), labels.Find(Key(-1)));
    }

    /// <summary>A full file is put aside, and the next one begins with what is quarantined; a line that a crash cut off is passed over.</summary>
    [Fact]
    public void The_file_has_an_end_and_nothing_that_counts_is_lost_with_it()
    {
        Open(_data.Path).Quarantine(Key(-1), "It is a trap.");
        for (var round = 0; round < 3; round++)
        {
            const int Full = AnswerLabels.MaxAnswers + AnswerLabels.MaxQuarantined;
            var lines = Enumerable.Range(0, Full).Select(i => $$"""{"completion":"chatcmpl-{{round}}-{{i}}","keys":["{{Key(i)}}"],"label":"external"}""");
            System.IO.File.AppendAllLines(File, lines.Append("{\"comple"));
            Open(_data.Path).Remember($"chatcmpl-{round}", [Key(-2)], new(Label.External));
            Assert.InRange(System.IO.File.ReadAllLines(File).Length, 2, 3);
        }
        var labels = Open(_data.Path);
        Assert.Equal(Label.Quarantined, labels.Find(Key(-1))?.Label);
        Assert.Equal(Label.External, labels.Of("chatcmpl-2")?.Label);
    }

    public void Dispose() => _data.Dispose();

    private static string Key(int value) => $"{value:x64}";

    private static AnswerLabels Open(string? data) =>
        new(new(new ConfigurationBuilder().AddInMemoryCollection([new("Mesh:Data", data)]).Build(), NullLogger<LabelJournal>.Instance));
}
