using System.Text.Json;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.Writing;

/// <summary>The <c>mesh</c> extension of a completion: for every token who voted and how it was mixed. Only when <c>mesh.trace</c> asks for it.</summary>
internal static class TraceJson
{
    public static void Write(Utf8JsonWriter json, Completion completion, CompletionChoice choice)
    {
        if (!completion.Settings.Trace)
            return;
        json.WriteStartObject(Names.Mesh);
        WriteTokens(json, choice);
        if (choice.Finish != FinishReason.None)
        {
            json.WriteStartArray("why"u8);
            foreach (var reason in choice.Reasons)
                json.WriteStringValue(reason);
            json.WriteEndArray();
        }
        if (choice.Tokens.Count > 0 && choice.Tokens[^1].Event.Trace?.Routing is IGovernedRouting routing)
            WriteRouting(json, routing);
        json.WriteEndObject();
    }

    /// <summary>What held for the newest of the tokens.</summary>
    private static void WriteRouting(Utf8JsonWriter json, IGovernedRouting routing)
    {
        json.WriteNumber("configuration"u8, routing.Version);
        json.WriteString("arm"u8, routing.IsCandidate ? "candidate"u8 : "control"u8);
        if (routing.EffectivePhase is { } phase)
            json.WriteNumber("phase"u8, phase);
        else
            json.WriteNull("phase"u8);
        json.WriteBoolean("degraded"u8, routing.IsDegraded);
    }

    /// <summary>The tokens that were not written yet, and at the end of an answer in parts who wrote which.</summary>
    public static void WriteTokens(Utf8JsonWriter json, CompletionChoice choice)
    {
        json.WriteStartArray(Names.Tokens);
        foreach (var token in choice.Tokens)
            WriteToken(json, token);
        json.WriteEndArray();
        if (choice is { Finish: not FinishReason.None, Parts.Count: > 0 })
            WriteParts(json, choice.Parts);
    }

    private static void WriteParts(Utf8JsonWriter json, IReadOnlyList<WrittenPart> parts)
    {
        json.WriteStartArray("parts"u8);
        foreach (var part in parts)
        {
            json.WriteStartObject();
            json.WriteString("question"u8, part.Question);
            json.WriteString(Names.Expert, part.Expert?.Value);
            json.WriteNumber("from"u8, part.From);
            json.WriteNumber("to"u8, part.To);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    private static void WriteToken(Utf8JsonWriter json, in ListedToken listed)
    {
        var token = listed.Event;
        json.WriteStartObject();
        json.WriteNumber(Names.Id, token.Token);
        json.WriteString(Names.Text, listed.Bytes);
        if (!listed.HasId && float.IsNaN(token.LogProbability))
            json.WriteNull(Names.LogProb);
        else
            LogProbabilityJson.WriteNumber(json, Names.LogProb, token.LogProbability);
        if (token.Trace is { } trace)
        {
            json.WriteNumber(Names.Milliseconds, Math.Round(trace.Milliseconds, 3));
            json.WriteString(Names.Mode, trace.Mode);
            json.WriteStartArray(Names.Votes);
            foreach (var vote in trace.Votes)
                WriteVote(json, vote);
            json.WriteEndArray();
        }
        json.WriteEndObject();
    }

    public static void WriteVote(Utf8JsonWriter json, ExpertVote vote)
    {
        json.WriteStartObject();
        json.WriteString(Names.Expert, vote.Expert.Value);
        if (vote.Replica.Name != vote.Expert)
            json.WriteString("replica"u8, vote.Replica.Name.Value);
        json.WriteNumber(Names.Weight, MathF.Round(vote.Weight, 5));
        if (vote.LogProbability is { } logProbability)
            LogProbabilityJson.WriteNumber(json, Names.LogProb, logProbability);
        else
            json.WriteNull(Names.LogProb);
        json.WriteNumber(Names.Milliseconds, Math.Round(vote.Milliseconds, 3));
        json.WriteNumber(Names.Bytes, vote.Bytes);
        json.WriteString(Names.Dropped, vote.Dropped);
        json.WriteEndObject();
    }
}
