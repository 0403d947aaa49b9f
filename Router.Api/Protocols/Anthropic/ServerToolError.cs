using System.Security.Cryptography;
using System.Text.Json;
using Mesh.Chat.Text;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Router.Api.Http.Json;
using Router.Api.Http.Sending;

namespace Router.Api.Protocols.Anthropic;

/// <summary>
/// The answer to a request that is made for one of Anthropic's own tools that the mesh lacks: a call of it, and its error <c>unavailable</c>. No model is asked.
/// It would invent results, and clients such as Claude Code show its text as those of a search.
/// </summary>
/// <param name="tool">Its name, which the types of its blocks begin with.</param>
/// <param name="argument">The one that its calls must have. It stays empty.</param>
internal sealed class ServerToolError(string tool, string argument)
{
    private static readonly (string Tool, string Argument)[] Known = [("web_search", "query"), ("web_fetch", "url"), ("code_execution", "code")];

    private readonly string _id = RandomNumberGenerator.GetHexString(24, lowercase: true);

    /// <returns>Null unless the request has only such tools, or forces one.</returns>
    public static ServerToolError? Read(in JsonFields body)
    {
        var tools = body.Array("tools", ToolSet.MaxTools)?.EnumerateArray()
            .Select((tool, i) => JsonFields.Of(tool, $"tools[{i}]")).ToArray() ?? [];
        var choice = body.Object("tool_choice");
        if (choice?.Text("type") == "tool" && choice?.Text("name") is { } name)
            tools = Array.FindAll(tools, tool => tool.Peek("name", out var own) && Switches.WordOf(own) == name);
        var known = Array.ConvertAll(tools, tool => Array.FindIndex(Known, one => HostedTools.Is(tool.Text("type", 64) ?? "", one.Tool)));
        return known.Length == 0 || known.Contains(-1) || choice?.Text("type") == "none" ? null
            : new(Known[known.Min()].Tool, Known[known.Min()].Argument);
    }

    public async Task SendAsync(HttpContext context, string model, bool streams)
    {
        if (!streams)
        {
            await context.SendJsonAsync(json => WriteMessage(json, model, isOver: true));
            return;
        }
        context.Response.ContentType = EventStream.ContentType;
        using var events = new EventStream(context.Response.BodyWriter, EventStream.ContentType);
        Send("message_start"u8, null, Names.Message.Value, json => WriteMessage(json, model, isOver: false));
        Send("content_block_start"u8, 0, "content_block", json => WriteCall(json, "{}"));
        Send("content_block_delta"u8, 0, "delta", json => JsonSerializer.Serialize(json, new { type = "input_json_delta", partial_json = Input }));
        Send("content_block_stop"u8, 0);
        Send("content_block_start"u8, 1, "content_block", WriteResult);
        Send("content_block_stop"u8, 1);
        Send("message_delta"u8, null, "delta", json =>
        {
            json.WriteRawValue("""{"stop_reason":"end_turn","stop_sequence":null}"""u8);
            WriteUsage(json);
        });
        Send("message_stop"u8, null);
        await events.FlushAsync(context.RequestAborted);

        void Send(ReadOnlySpan<byte> type, int? index, string? name = null, Action<Utf8JsonWriter>? write = null)
        {
            var json = MessagesFormat.Begin(events, type);
            if (index is { } block)
                json.WriteNumber(Names.Index, block);
            if (name is not null)
                json.WritePropertyName(name);
            write?.Invoke(json);
            MessagesFormat.End(events);
        }
    }

    private string Input => $$"""{"{{argument}}":""}""";

    private void WriteMessage(Utf8JsonWriter json, string model, bool isOver)
    {
        json.WriteStartObject();
        json.WriteString(Names.Id, $"msg_{_id}");
        json.WriteString(Names.Type, Names.Message);
        json.WriteString(Names.Role, Names.Assistant);
        json.WriteString(Names.Model, model);
        json.WriteStartArray(Names.Content);
        if (isOver)
        {
            WriteCall(json, Input);
            WriteResult(json);
        }
        json.WriteEndArray();
        json.WriteString("stop_reason"u8, isOver ? "end_turn" : null);
        json.WriteNull("stop_sequence"u8);
        WriteUsage(json);
        json.WriteEndObject();
    }

    private void WriteCall(Utf8JsonWriter json, string input) =>
        JsonSerializer.Serialize(json, new { type = "server_tool_use", id = $"srvtoolu_{_id}", name = tool, input = JsonElement.Parse(input) });

    private void WriteResult(Utf8JsonWriter json) => JsonSerializer.Serialize(json, new
    {
        type = $"{tool}_tool_result",
        tool_use_id = $"srvtoolu_{_id}",
        content = new { type = $"{tool}_tool_result_error", error_code = "unavailable" },
    });

    private static void WriteUsage(Utf8JsonWriter json)
    {
        json.WritePropertyName(Names.Usage);
        json.WriteRawValue("""{"input_tokens":0,"cache_creation_input_tokens":0,"cache_read_input_tokens":0,"output_tokens":0}"""u8);
    }
}
