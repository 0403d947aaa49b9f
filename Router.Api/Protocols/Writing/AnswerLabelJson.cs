using System.Text.Json;
using Mesh.Contracts.Labels;
using Mesh.Serving.Answers;
using Router.Api.Features.Labels;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.Writing;

/// <summary>The <c>mesh</c> of an answer's body: its label where <c>mesh.labels</c> asks for it, and its receipt once there is one.</summary>
internal static class AnswerLabelJson
{
    public static void Write(Utf8JsonWriter json, Completion completion)
    {
        var label = completion.Settings.Labels.IsShown ? completion.Label : null;
        if (label is null && completion.Receipt is null)
            return;
        json.WriteStartObject(Names.Mesh);
        if (label is not null)
            WriteLabel(json, label);
        if (completion.Receipt is { } receipt)
        {
            json.WritePropertyName("receipt"u8);
            json.WriteRawValue(receipt);
        }
        json.WriteEndObject();
    }

    private static void WriteLabel(Utf8JsonWriter json, AnswerLabel label)
    {
        json.WriteString("label"u8, label.Label.Name());
        if (label.Override is { } used)
        {
            json.WriteStartObject("override"u8);
            json.WriteString(Names.Id, used.Id);
            json.WriteString("member"u8, used.Member);
            json.WriteString("reason"u8, used.Reason);
            json.WriteEndObject();
        }
    }
}
