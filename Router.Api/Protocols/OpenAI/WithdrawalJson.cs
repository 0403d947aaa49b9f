using System.Text.Json;
using Mesh.Serving.Answers;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.OpenAI;

/// <summary>The event of a stream that says how much of an answer's end to drop. It has no choices, so that a client that looks only at those reads past it.</summary>
internal static class WithdrawalJson
{
    private static readonly JsonEncodedText Kind = JsonEncodedText.Encode("mesh.rollback"), Characters = JsonEncodedText.Encode("characters"),
        ThoughtCharacters = JsonEncodedText.Encode("reasoning_characters"), Removed = JsonEncodedText.Encode("removed");

    public static void Write(Utf8JsonWriter json, Completion completion, CompletionChoice choice, Withdrawal withdrawal)
    {
        CompletionJson.WriteHead(json, completion, Kind);
        json.WriteStartArray(Names.Choices);
        json.WriteEndArray();
        json.WriteNumber(Names.Index, choice.Index);
        json.WriteNumber(Characters, withdrawal.Characters);
        if (withdrawal.ThoughtCharacters > 0)
            json.WriteNumber(ThoughtCharacters, withdrawal.ThoughtCharacters);
        if (withdrawal.Tokens > 0)
            json.WriteNumber(Names.Tokens, withdrawal.Tokens);
        if (withdrawal.Calls.Count > 0)
            WriteCalls(json, withdrawal.Calls);
        CompletionJson.WriteChunkTail(json, completion);
    }

    private static void WriteCalls(Utf8JsonWriter json, IReadOnlyList<WithdrawnCall> calls)
    {
        json.WriteStartArray(Names.ToolCalls);
        foreach (var call in calls)
        {
            json.WriteStartObject();
            json.WriteNumber(Names.Index, call.Index);
            json.WriteNumber(Characters, call.Characters);
            json.WriteBoolean(Removed, call.IsWhole);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }
}
