using System.Text.Json;
using Mesh.Contracts.Labels;
using Mesh.Features.Labels;
using Mesh.Features.Learning.Storage;
using Mesh.Features.Memory.Recall;
using Mesh.Store;

namespace Mesh.Features.Imports;

/// <summary>The files from before format 48 that have a record in each line. Each method returns how many lines it could not read.</summary>
internal static class LineImport
{
    public static int Ratings(Sql sql, IEnumerable<string> lines) => Insert(sql, Tables.Ratings, lines.Select(RatingStore.RowOf));

    public static int Labels(Sql sql, IEnumerable<string> lines) => Insert(sql, Tables.Journal, lines.Select(line =>
    {
        try
        {
            return JsonSerializer.Deserialize<LabelLine>(line, SharedJournal.Json) is { } read && Array.TrueForAll(read.Keys, key => key is not null)
                && new LabelRecord(read.Completion, read.Keys, read.Label, read.Reason) is var record
                ? SharedJournal.RowOf(AnswerLabels.TopicOf(record), record)
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }));

    public static int Recalled(Sql sql, IEnumerable<string> lines) => Insert(sql, Tables.Journal, lines.Select(line =>
        line is [.. var key, '+' or '-'] && ValueHash.IsHash(key)
            ? SharedJournal.RowOf(RecalledQuestions.Topic, new RecalledQuestion(key, line[^1] == '+'))
            : null));

    private static int Insert(Sql sql, Table table, IEnumerable<Row?> rows)
    {
        var unread = 0;
        sql.Lock(table.Name);
        table.Insert(sql, Readable());
        return unread;

        IEnumerable<Row> Readable()
        {
            foreach (var row in rows)
                if (row is null)
                    unread++;
                else
                    yield return row;
        }
    }

    /// <summary>The file left out what is null.</summary>
    private sealed record LabelLine(string[] Keys, Label Label, string? Completion = null, string? Reason = null);
}
