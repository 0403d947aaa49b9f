using System.Text.Json;
using Mesh.Chat.Tools;
using Mesh.Chat.Turns;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.OpenAI.Responses;

internal enum ItemKind
{
    Message,
    FunctionCall,
    FunctionCallOutput,
    /// <summary>What a model thought before the item that follows.</summary>
    Reasoning,
    /// <summary>The id of an item that is stored already.</summary>
    Reference,
    /// <summary>What a hosted tool did, or an approval. The model reads only what <see cref="HostedItems"/> makes of it.</summary>
    Hosted,
}

/// <summary>One item of a conversation, as a client sent it or as it was stored.</summary>
/// <param name="Role">Of a message: system, user or assistant.</param>
/// <param name="Text">What was said or thought, the arguments of a call or its output.</param>
/// <param name="Name">Of a call's tool, as the model knows it.</param>
/// <param name="Source">The item's JSON, without the base64 of <see cref="ItemImages"/>; a text alone is a user's message.</param>
internal sealed record ConversationItem(ItemKind Kind, string? Id, string? Role, string Text, string? Name, JsonElement Source)
{
    private const int MaxId = 128;

    /// <summary>Of a call and its output.</summary>
    public string? CallId { get; init; }

    /// <summary>It is the call of a custom tool, or its output.</summary>
    public bool IsCustom { get; init; }

    /// <summary>What the item says of itself; a kept one goes on saying it.</summary>
    public Label Named { get; init; }

    /// <summary>The images in <see cref="Text"/>.</summary>
    public IReadOnlyList<ImagePart> Images { get; init; } = [];

    /// <summary>A user's message that is nothing but its text.</summary>
    public static ConversationItem OfText(JsonElement text, string path) => new(ItemKind.Message, null, "user", JsonFields.TextOf(text, path), null, text.Clone());

    /// <param name="isQuestion">See <see cref="Attachments.QuestionIn"/>.</param>
    public static ConversationItem Read(JsonElement element, string path, bool isQuestion = false)
    {
        var item = JsonFields.Of(element, path);
        var said = ReadSaid(element, item, isQuestion);
        return said with { Source = JsonCopy.Of(said.Images.Count > 0 ? ItemImages.Without(element) : element, path), Named = LabelFields.ReadOf(item) };
    }

    private static ConversationItem ReadSaid(JsonElement source, in JsonFields item, bool isQuestion)
    {
        var type = item.Text("type");
        var isCustom = type is "custom_tool_call" or "custom_tool_call_output";
        var kind = type switch
        {
            "message" => ItemKind.Message,
            null => item.Has("role") ? ItemKind.Message : item.Has("id") ? ItemKind.Reference : throw ApiErrors.Missing(item.Path("type")),
            "function_call" or "custom_tool_call" => ItemKind.FunctionCall,
            "function_call_output" or "custom_tool_call_output" => ItemKind.FunctionCallOutput,
            "reasoning" => ItemKind.Reasoning,
            "item_reference" => ItemKind.Reference,
            "web_search_call" or "file_search_call" or "code_interpreter_call" or "image_generation_call" or "mcp_list_tools" or "mcp_call" => ItemKind.Hosted,
            "tool_search_call" or "tool_search_output" or HostedItems.Request or HostedItems.Response => ItemKind.Hosted,
            _ when !isQuestion && (type.EndsWith("_call", StringComparison.Ordinal) || type.EndsWith("_output", StringComparison.Ordinal)) =>
                ItemKind.Hosted,
            var other => throw ApiErrors.Unsupported(item.Path("type"),
                $"Unsupported value: '{(other.Length <= 64 ? other : other[..64])}'. Supported values are: 'message', 'function_call', 'function_call_output', " +
                "'custom_tool_call', 'custom_tool_call_output', 'item_reference', and 'reasoning'."),
        };
        var id = EarlierCall.Id(item, "id");
        switch (kind)
        {
            case ItemKind.Message:
                var known = Roles.OfSpeaker(item);
                var role = known ?? Roles.User;
                var place = role == "system" ? TextPlace.System : role == "assistant" ? TextPlace.Agent
                    : isQuestion ? TextPlace.Question : TextPlace.History;
                var said = TextParts.Read(item, "content", !item.Has("content") && place != TextPlace.Agent, place,
                    "input_text", "output_text", "text", "refusal");
                said = known is null ? Roles.Introduced(item, said) : said;
                return new(kind, id, role, said.Text, null, source) { Images = said.Images };
            case ItemKind.FunctionCall:
                var call = EarlierCall.Id(item, "call_id") ?? (isQuestion ? item.RequiredText("call_id") : "call");
                var given = EarlierCall.Text(item, isCustom ? "input" : "arguments") ?? "";
                var name = Tool.NameIn(item.HasSome("namespace") ? item.Text("namespace", Tool.MaxName) : null, EarlierCall.Name(item));
                return new(kind, id, null, given, name, source) { CallId = call, IsCustom = isCustom };
            case ItemKind.FunctionCallOutput:
                var answered = EarlierCall.Id(item, "call_id") ?? "call";
                var output = TextParts.Read(item, "output", required: isQuestion, TextPlace.Agent);
                return new(kind, id, null, output.Text, null, source) { CallId = answered, IsCustom = isCustom, Images = output.Images };
            case ItemKind.Hosted:
                return new(kind, id, null, "", null, source);
            case ItemKind.Reference:
                return new(kind, item.RequiredText("id", MaxId), null, "", null, source);
            default:
                // Where the thoughts themselves are kept back, there may be a summary.
                var thoughts = TextParts.Read(item, "content", required: false, TextPlace.Agent).Text;
                thoughts = thoughts.Length > 0 ? thoughts : TextParts.Read(item, "summary", required: false, TextPlace.Agent).Text;
                return new(kind, id, null, thoughts, null, source);
        }
    }

    /// <summary>As it is stored and listed: with an id, its type, and a message's content in parts.</summary>
    public void Write(Utf8JsonWriter json, string id)
    {
        json.WriteStartObject();
        json.WriteString(Names.Id, Id ?? id);
        json.WriteString(Names.Type, TypeName);
        if (Source.ValueKind == JsonValueKind.String)
            json.WriteString(Names.Role, Role);
        else
            foreach (var property in Source.EnumerateObject())
                if (property.Name is not ("id" or "type" or "status") && !(Kind == ItemKind.Message && property.Name == "content"))
                    property.WriteTo(json);
        if (Kind == ItemKind.Message)
            WriteContent(json);
        json.WriteString(ResponseNames.Status, ResponseNames.Completed);
        json.WriteEndObject();
    }

    /// <summary>How the ids of its kind begin.</summary>
    public string IdPrefix => Kind switch
    {
        ItemKind.FunctionCall => IsCustom ? "ctc_" : "fc_",
        ItemKind.FunctionCallOutput => IsCustom ? "ctco_" : "fco_",
        ItemKind.Reasoning => "rs_",
        _ => "msg_",
    };

    private string TypeName => Kind switch
    {
        ItemKind.FunctionCall => IsCustom ? "custom_tool_call" : "function_call",
        ItemKind.FunctionCallOutput => IsCustom ? "custom_tool_call_output" : "function_call_output",
        ItemKind.Hosted => Source.GetProperty("type").GetString()!,
        ItemKind.Reasoning => "reasoning",
        _ => "message",
    };

    private void WriteContent(Utf8JsonWriter json)
    {
        json.WritePropertyName(Names.Content);
        if (Source.ValueKind == JsonValueKind.Object && Source.TryGetProperty("content", out var parts) && parts.ValueKind == JsonValueKind.Array)
        {
            parts.WriteTo(json);
            return;
        }
        json.WriteStartArray();
        json.WriteStartObject();
        json.WriteString(Names.Type, Role == "assistant" ? "output_text" : "input_text");
        json.WriteString(Names.Text, Text);
        if (Role == "assistant")
        {
            json.WriteStartArray(ResponseNames.Annotations);
            json.WriteEndArray();
        }
        json.WriteEndObject();
        json.WriteEndArray();
    }
}
