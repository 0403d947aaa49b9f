using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Serving.Hosted;

namespace Router.Api.Protocols.OpenAI.Chat;

/// <summary>The calls that the mesh runs itself, in a chat completion. They stand in <c>mesh</c>, so that no client runs them again.</summary>
internal static class HostedCallJson
{
    public static object Of(HostedCall call) => new
    {
        id = call.Id,
        round = call.Round,
        name = call.Name,
        server = call.Server,
        tool = call.Tool,
        arguments = call.Arguments,
        status = $"{call.Status}".ToLowerInvariant(),
        output = call.Output,
        sources = call.IsSearch || call.IsFileSearch ? call.Sources.Select(Of) : null,
    };

    public static void WriteAnnotations(Utf8JsonWriter json, IEnumerable<Citation> citations)
    {
        json.WritePropertyName("annotations"u8);
        JsonSerializer.Serialize(json, citations.Select(Of));
    }

    private static object Of(SearchSource source) => source is FileSource file
        ? new { number = file.Number, file_id = file.FileId, filename = file.FileName, page = file.Page, heading = file.Heading, text = file.Text }
        : new { url = source.Url, title = source.Title, number = source.Number };

    private static object Of(Citation one) => one.Source is FileSource file
        ? new
        {
            type = "file_citation",
            file_citation =
                new { file_id = file.FileId, filename = file.FileName, number = file.Number, start_index = one.Start, end_index = one.End },
        }
        : new
        {
            type = "url_citation",
            url_citation = new { url = one.Source.Url, title = one.Source.Title, start_index = one.Start, end_index = one.End },
        };
}
