using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Contracts.Documents;
using Mesh.Contracts.Requests;
using Mesh.Memory.Subjects;
using Mesh.Platform.Keys;
using Mesh.Serving.Hosted;
using Mesh.Store;
using Mesh.Templates;

namespace Mesh.Features.Tools.Loop;

/// <summary>The file searches of one request. A failure ends the request, because a model would invent what the documents say.</summary>
public sealed class FileSearch(IDocuments documents, Caller caller, DocumentQuery query)
{
    /// <summary>In UTF-16 characters. A query that is made of the user's question never has more.</summary>
    public const int MaxQuery = 2 * MaxQuestion;

    private const int UsualResults = 5, MaxQuestion = 1000;

    /// <exception cref="ApiException">404: the caller may not search one of the collections.</exception>
    public Task RequireAsync(CancellationToken cancellationToken) =>
        AwaitAsync(documents.RequireAsync(caller, query.Collections, cancellationToken));

    /// <summary>
    /// The user's last message with the subject that it takes from earlier turns, and as it was typed. Only the end of a long one counts.
    /// </summary>
    public static string[] QuestionsIn(IReadOnlyList<ChatTurn> turns)
    {
        if (turns.Where(turn => turn is { Role: "user" or "assistant", Calls: [] }).Reverse().SkipWhile(turn => turn.Role != "user").Reverse()
            .ToArray()
            is not [.. var earlier, var last])
            return [];
        var question = new StandaloneQuestion(last.Words, earlier.Select(turn => (turn.Role == "user", turn.Words)));
        return [.. ((string[])[question.Text, question.Typed]).Where(text => text.Length > 0)
            .Select(text => string.Concat(text.EnumerateRunes().TakeLast(MaxQuestion))).Distinct()];
    }

    /// <summary>
    /// Takes the passages of files that the caller can no longer search out of the conversation. Those of earlier questions all go
    /// where they would crowd out new ones, or confuse a model that knows no calls.
    /// </summary>
    /// <returns>The passages that stay.</returns>
    public async Task<List<FileSource>> TrimAsync(List<ChatTurn> turns, ContextRoom room, CancellationToken cancellationToken)
    {
        var results = FileResults.In(turns).ToDictionary(i => i, i => FileResults.EntriesIn(turns[i].Content).ToList());
        if (results.Count == 0)
            return [];
        var firstKept = room.KnowsCalls && room.IsHalfFreeWith(turns) ? 0 : turns.FindLastIndex(turn => turn.Role == "user");
        var files = results.Where(one => one.Key > firstKept).SelectMany(one => one.Value).Select(entry => entry.Source.FileId).ToHashSet();
        var searchable = files.Count == 0 ? files : await AwaitAsync(documents.FindSearchableAsync(caller, files, cancellationToken));
        foreach (var (i, entries) in results)
        {
            if (entries.RemoveAll(entry => i < firstKept || !searchable.Contains(entry.Source.FileId)) == 0)
                continue;
            var rest = string.Join(FileResults.Gap, entries.Select(one => one.Entry));
            turns[i] = turns[i] with { Content = rest is "" ? FileResults.Gone(FileResults.LastNumberIn(turns[i].Content)) : rest };
        }
        return [.. results.Values.SelectMany(entries => entries).Select(entry => entry.Source)];
    }

    /// <summary>Gives the best passages that fit whole. If not even one does, it gives the start of the best.</summary>
    /// <inheritdoc cref="ContextRoom.Fits"/>
    public async Task<HostedCall> RunAsync(
        HostedCall call, ContextRoom room, int sharers, List<string> warnings, CancellationToken cancellationToken)
    {
        var asked = query with { MaxResults = query.MaxResults ?? UsualResults };
        var found = call.Queries is [] ? [] : await AwaitAsync(documents.SearchAsync(caller, asked, call.Queries, cancellationToken));
        List<FileSource> given = [.. found.Select((one, i) => SourceOf(one) with { Number = call.FirstNumber + i })];
        while (given.Count > 1 && !room.Fits(FileResults.WithoutIds(Output()), sharers))
            given.RemoveAt(given.Count - 1);
        while (given is [{ Text: { Length: > 16 } text } best] && !room.Fits(FileResults.WithoutIds(Output()), sharers))
            given[0] = best with { Text = $"{string.Concat(text.EnumerateRunes().Take(text.EnumerateRunes().Count() * 9 / 10 - 1))}…" };
        if (given.Count < found.Count)
            warnings.Add($"{found.Count - given.Count} of the {found.Count} passages that were found are left out: they do not fit the model's context.");
        if (given is [var only] && only.Text != found[0].Passage.Text)
            warnings.Add($"The end of passage {only.Number} is cut off: it does not fit the model's context.");
        room.Take(FileResults.WithoutIds(Output()), sharers);
        return call with { Status = CallStatus.Completed, Output = Output(), Sources = given };

        string Output() => given is [] ? FileResults.Nothing : string.Join(FileResults.Gap, given.Select(FileResults.Entry));
    }

    private static FileSource SourceOf(FoundPassage found) => new(found.FileId, found.FileName, found.Passage.Text)
    {
        Page = found.Passage.Page > 0 ? found.Passage.Page : null,
        Heading = found.Passage.Heading is "" ? null : found.Passage.Heading,
        Score = found.Score,
        Attributes = found.Attributes.ValueKind == JsonValueKind.Object ? found.Attributes : null,
    };

    private static async Task<T> AwaitAsync<T>(Task<T> work)
    {
        await AwaitAsync((Task)work);
        return await work;
    }

    private static async Task AwaitAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (StateStoreException fault)
        {
            throw new ApiException(ErrorKind.Unavailable, $"The documents cannot be searched now. {fault.Message}", code: "state_unavailable");
        }
    }
}
