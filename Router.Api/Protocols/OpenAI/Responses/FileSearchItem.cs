using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Contracts.Documents;
using Mesh.Contracts.Requests;
using Mesh.Serving.Hosted;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>The item of a file search. It has the texts of its passages only on request, because a stored copy outlives their file.</summary>
internal static class FileSearchItem
{
    public const string Type = "file_search_call", Results = "file_search_call.results";

    /// <summary>The fields behind its id and type.</summary>
    public static void Write(Utf8JsonWriter json, HostedCall call, bool includesResults)
    {
        var sources = call.Sources.Cast<FileSource>();
        var fields = JsonSerializer.SerializeToElement(new
        {
            status = call.Status switch { CallStatus.Running => "in_progress", CallStatus.Completed => "completed", _ => "failed" },
            queries = call.Queries,
            results = !includesResults || call.Status != CallStatus.Completed ? null : sources.Select(one => new
            {
                file_id = one.FileId,
                filename = one.FileName,
                score = one.Score,
                text = one.Text,
                attributes = one.Attributes ?? JsonElement.Parse("{}"),
            }),
            mesh = new
            {
                sources = sources.Select(one => new
                {
                    number = one.Number,
                    file_id = one.FileId,
                    filename = one.FileName,
                    page = one.Page,
                    heading = one.Heading,
                }),
            },
        });
        foreach (var field in fields.EnumerateObject())
            field.WriteTo(json);
    }

    public static string ArgumentsOf(JsonFields item) => JsonSerializer.Serialize(
        new { query = item.Array("queries", 32)?.EnumerateArray().Select(one => JsonFields.TextOf(one, item.Path("queries"))).FirstOrDefault() },
        EarlierCall.Readable);

    /// <summary>What the model reads of an item that comes back.</summary>
    /// <param name="readsPassages">The request has the tool, which takes out those of removed files.</param>
    public static string OutputOf(JsonFields item, int firstNumber, bool readsPassages)
    {
        // Some clients send back only the fields that OpenAI's item has.
        var (results, places) = (Listed(item, "results"), Listed(item.Object("mesh"), "sources"));
        if (places is [] && item.Has("mesh"))
            return FileResults.Nothing;
        if (results is [] || !readsPassages)
            return FileResults.Gone(firstNumber + Math.Max(0, Math.Max(results.Length, places.Length) - 1));
        return string.Join(FileResults.Gap, results.Select((result, i) => FileResults.Entry(
            new(result.RequiredText("file_id", 64), result.Text("filename") ?? "", result.Text("text") ?? "")
            {
                Number = firstNumber + i,
                Page = i < places.Length ? (int?)places[i].Integer("page", 1, int.MaxValue) : null,
                Heading = i < places.Length ? places[i].Text("heading") : null,
            })));
    }

    private static JsonFields[] Listed(JsonFields? owner, string name) =>
        [.. owner?.Array(name, DocumentQuery.MostResults)?.EnumerateArray().Select(one => JsonFields.Of(one, owner.Value.Path(name))) ?? []];
}
