using System.Text;
using System.Text.Json;
using Mesh.Serving.Answers;
using Mesh.Serving.Hosted;
using Router.Api.Http.Json;
using Router.Api.Http.Sending;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>The events of the Responses API: each with its type as its name, and numbered.</summary>
internal sealed class ItemEvents(EventStream events)
{
    private int _number;

    /// <summary>Null where no model answers, or none yet.</summary>
    public Completion? Completion { get; set; }

    /// <summary>An event about the whole response.</summary>
    public void Write(string type, Action<Utf8JsonWriter> response)
    {
        var json = Begin(type);
        json.WritePropertyName(ResponseNames.Response);
        response(json);
        End();
    }

    public void Opened(OutputItem item)
    {
        WriteItem("response.output_item.added", item);
        if (item.Step is { } step)
            OpenHosted(item, step);
        if (item.Kind is ItemKind.FunctionCall or ItemKind.Hosted)
            return;
        var json = Begin("response.content_part.added", item, hasContent: true);
        json.WritePropertyName(ResponseNames.Part);
        item.WritePart(json, Completion);
        End();
    }

    public void Added(OutputItem item, ReadOnlySpan<byte> text, IReadOnlyList<ListedToken> tokens)
    {
        var json = item.Kind switch
        {
            ItemKind.FunctionCall => Begin(item.Call!.IsCustom ? "response.custom_tool_call_input.delta" : "response.function_call_arguments.delta", item),
            ItemKind.Reasoning => Begin("response.reasoning_text.delta", item, hasContent: true),
            _ => Begin("response.output_text.delta", item, hasContent: true),
        };
        json.WriteString(Names.Delta, text);
        if (item.Kind == ItemKind.Message)
            OutputItem.WriteLogProbabilities(json, Completion, tokens);
        End();
    }

    /// <summary>It has ended; its status says how.</summary>
    public void Closed(OutputItem item)
    {
        if (item.Call is { IsCustom: true })
        {
            Begin("response.custom_tool_call_input.done", item).WriteString(ResponseNames.Input, item.Text.WrittenSpan);
            End();
        }
        else if (item.Call is not null)
        {
            var call = Begin("response.function_call_arguments.done", item);
            call.WriteString(Names.Arguments, item.Text.WrittenSpan);
            call.WriteString(Names.FunctionName, item.Call.Name);
            End();
        }
        else if (item.Step is { } step && HostedItems.TypeOf(step) is not HostedItems.Request and var type)
        {
            // A search has no event for its failure.
            var hasFailed = !IsSearch(type) && step is AnswerEvent.Listed { Error: not null } or AnswerEvent.Called({ Status: CallStatus.Failed });
            Tell($"response.{type}.{(hasFailed ? "failed" : "completed")}", item);
        }
        else if (item.Kind != ItemKind.Hosted)
        {
            foreach (var (i, citation) in item.Citations.Index())
            {
                var json = Begin("response.output_text.annotation.added", item, hasContent: true);
                json.WriteNumber("annotation_index"u8, i);
                json.WritePropertyName("annotation"u8);
                OutputItem.WriteCitation(json, citation);
                End();
            }
            var text = Begin(item.Kind == ItemKind.Message ? "response.output_text.done" : "response.reasoning_text.done", item, hasContent: true);
            text.WriteString(Names.Text, item.Text.WrittenSpan);
            if (item.Kind == ItemKind.Message)
                OutputItem.WriteLogProbabilities(text, Completion, item.Tokens);
            End();
            var part = Begin("response.content_part.done", item, hasContent: true);
            part.WritePropertyName(ResponseNames.Part);
            item.WritePart(part, Completion);
            End();
        }
        WriteItem("response.output_item.done", item);
    }

    private void OpenHosted(OutputItem item, AnswerEvent.ToolStep step)
    {
        var type = HostedItems.TypeOf(step);
        if (type != HostedItems.Request)
            Tell($"response.{type}.in_progress", item);
        if (IsSearch(type))
            Tell($"response.{type}.searching", item);
        if (type != HostedItems.Call || step is not AnswerEvent.Called(var call))
            return;
        Begin("response.mcp_call_arguments.delta", item).WriteString(Names.Delta, call.Arguments);
        End();
        Begin("response.mcp_call_arguments.done", item).WriteString(Names.Arguments, call.Arguments);
        End();
    }

    private static bool IsSearch(string type) => type is HostedItems.Search or FileSearchItem.Type;

    private void Tell(string type, OutputItem item)
    {
        Begin(type, item);
        End();
    }

    private void WriteItem(string type, OutputItem item)
    {
        var json = Begin(type);
        json.WriteNumber(ResponseNames.OutputIndex, item.Index);
        json.WritePropertyName(ResponseNames.Item);
        item.Write(json, Completion);
        End();
    }

    private Utf8JsonWriter Begin(string type, OutputItem item, bool hasContent = false)
    {
        var json = Begin(type);
        json.WriteString(ResponseNames.ItemId, item.Id);
        json.WriteNumber(ResponseNames.OutputIndex, item.Index);
        if (hasContent)
            json.WriteNumber(ResponseNames.ContentIndex, 0);
        return json;
    }

    private Utf8JsonWriter Begin(string type)
    {
        Span<byte> name = stackalloc byte[64];
        var json = events.Begin(name[..Encoding.UTF8.GetBytes(type, name)]);
        json.WriteStartObject();
        json.WriteString(Names.Type, type);
        json.WriteNumber(ResponseNames.SequenceNumber, _number++);
        return json;
    }

    private void End()
    {
        events.Writer.WriteEndObject();
        events.End();
    }
}
