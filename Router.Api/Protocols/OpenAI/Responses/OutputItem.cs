using System.Buffers;
using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Serving.Answers;
using Mesh.Serving.Hosted;
using Router.Api.Http.Json;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI.Responses;

internal enum ItemStatus
{
    InProgress,
    Completed,
    /// <summary>The most tokens were reached.</summary>
    Incomplete,
}

/// <summary>An item of an answer in the making.</summary>
/// <param name="Kind">A message, a thought, a call of a function, or what a hosted tool did.</param>
/// <param name="Index">Its place in the answer.</param>
/// <param name="Call">Of a call: its id and its tool.</param>
internal sealed record OutputItem(ItemKind Kind, int Index, string Id, ToolCall? Call = null)
{
    /// <summary>UTF-8: what is said or thought, or the call's arguments.</summary>
    public ArrayBufferWriter<byte> Text { get; } = new();

    /// <summary>Of a message, when log-probabilities were asked for.</summary>
    public List<ListedToken> Tokens { get; } = [];

    public ItemStatus Status { get; set; }

    /// <summary>It stands for a web search that the mesh does not have.</summary>
    public bool IsFailedSearch { get; init; }

    /// <summary>Of a tool that the mesh runs: what was told of it last.</summary>
    public AnswerEvent.ToolStep? Step { get; set; }

    /// <summary>Writes <see cref="Step"/>.</summary>
    public HostedItems? Hosted { get; init; }

    /// <summary>Of a message, once it has ended.</summary>
    public List<Citation> Citations { get; } = [];

    public void Write(Utf8JsonWriter json, Completion? completion)
    {
        json.WriteStartObject();
        json.WriteString(Names.Id, Id);
        if (Step is not null)
            Hosted!.Write(json, Step);
        else if (IsFailedSearch)
        {
            json.WriteString(Names.Type, HostedItems.Search);
            json.WriteString(ResponseNames.Status, Status == ItemStatus.InProgress ? "in_progress"u8 : "failed"u8);
            json.WritePropertyName("action"u8);
            json.WriteRawValue("""{"type":"search","query":""}"""u8);
        }
        else if (Call is not null)
        {
            json.WriteString(Names.Type, Call.IsCustom ? "custom_tool_call"u8 : "function_call"u8);
            json.WriteString(ResponseNames.Status, StatusName);
            json.WriteString(Call.IsCustom ? ResponseNames.Input : Names.Arguments, Text.WrittenSpan);
            json.WriteString(ResponseNames.CallId, Call.Id);
            json.WriteString(Names.FunctionName, Call.Name);
            if (Call.Namespace is not null)
                json.WriteString("namespace"u8, Call.Namespace);
        }
        else
        {
            var isMessage = Kind == ItemKind.Message;
            json.WriteString(Names.Type, isMessage ? "message"u8 : "reasoning"u8);
            json.WriteString(ResponseNames.Status, StatusName);
            if (!isMessage)
            {
                json.WriteStartArray("summary"u8);   // thoughts come whole
                json.WriteEndArray();
            }
            json.WriteStartArray(Names.Content);
            if (Status != ItemStatus.InProgress)
                WritePart(json, completion);
            json.WriteEndArray();
            if (isMessage)
                json.WriteString(Names.Role, Names.Assistant);
        }
        json.WriteEndObject();
    }

    private JsonEncodedText StatusName => Status switch
    {
        ItemStatus.InProgress => ResponseNames.InProgress,
        ItemStatus.Completed => ResponseNames.Completed,
        _ => ResponseNames.Incomplete,
    };

    /// <summary>The one part of the content of a message or a thought.</summary>
    public void WritePart(Utf8JsonWriter json, Completion? completion)
    {
        json.WriteStartObject();
        json.WriteString(Names.Type, Kind == ItemKind.Message ? ResponseNames.OutputText : ResponseNames.ReasoningText);
        if (Kind == ItemKind.Message)
        {
            json.WriteStartArray(ResponseNames.Annotations);
            Citations.ForEach(citation => WriteCitation(json, citation));
            json.WriteEndArray();
            WriteLogProbabilities(json, completion, Tokens);
        }
        json.WriteString(Names.Text, Text.WrittenSpan);
        json.WriteEndObject();
    }

    public static void WriteCitation(Utf8JsonWriter json, Citation one) => JsonSerializer.Serialize<object>(json, one.Source is FileSource file
        ? new { type = "file_citation", file_id = file.FileId, filename = file.FileName, index = one.Start }
        : new { type = "url_citation", url = one.Source.Url, title = one.Source.Title, start_index = one.Start, end_index = one.End });

    public static void WriteLogProbabilities(Utf8JsonWriter json, Completion? completion, IEnumerable<ListedToken> tokens)
    {
        json.WriteStartArray(Names.LogProbs);
        if (completion is not null)
            LogProbabilityJson.WriteTokens(json, completion, tokens);
        json.WriteEndArray();
    }
}
