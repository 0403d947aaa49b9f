using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.Ollama;

/// <summary>Reads what the model is given in <c>/api/chat</c> and <c>/api/generate</c>.</summary>
internal static class OllamaRequest
{
    /// <returns>Null where there are no messages.</returns>
    public static AnswerRequest? ReadChat(in JsonFields body, CompletionSettings settings)
    {
        var turns = OllamaMessages.Read(body);
        if (turns.Count == 0)
            return null;
        var parts = RequestPart.Read(body, turns);
        // Chat programs send the blank message that they are about to fill.
        if (turns is [_, .., { Role: "assistant", Content: "", Calls.Count: 0 }])
            turns.RemoveAt(turns.Count - 1);
        var end = turns[^1] is { Role: "assistant", Calls.Count: 0 } && settings.Form.Grammar is null ? ChatEnd.Open : ChatEnd.NewAnswer;
        settings = settings with { Form = settings.Form with { Tools = OllamaMessages.ReadTools(body) } };
        return new("chatcmpl-", new AnswerInput.Chat("messages", turns, end, body.Flag("truncate", otherwise: true)), settings) { Parts = parts };
    }

    /// <returns>Null where there is no prompt.</returns>
    public static AnswerRequest? ReadGenerate(in JsonFields body, CompletionSettings settings)
    {
        if (body.HasSome("images"))
            throw OllamaErrors.Images("images");
        if (body.Flag("raw") && (body.HasSome("template") || body.HasSome("system") || body.HasSome("context")))
            throw ApiErrors.Invalid("raw", "raw mode does not support template, system, or context");
        if (body.Text("prompt") is not { Length: > 0 } prompt)
            return null;
        if (body.Flag("raw") || body.HasSome("template"))
            return new("cmpl-", new AnswerInput.Text("prompt", [ReadText(body, prompt)]), settings);
        // The answer's context needs its tokens, which are listed only with log-probabilities.
        settings = settings with { LogProbabilities = settings.LogProbabilities ?? 0 };
        if (body.Text("suffix") is { Length: > 0 } suffix)
            return new("cmpl-", new AnswerInput.Infill("prompt", prompt, suffix, []), settings);
        ChatTurn[] turns = body.Text("system") is { Length: > 0 } system ? [new("system", system), new("user", prompt)] : [new("user", prompt)];
        var chat = new AnswerInput.Chat("prompt", turns, Truncates: body.Flag("truncate", otherwise: true))
        {
            Before = body.Array("context", int.MaxValue) is { } context ? TokenIds.ReadText(context, "context") : null,
            KeepsFamily = true,
        };
        return new("cmpl-", chat, settings) { Parts = [.. turns.Select(turn => RequestPart.Of(PartSource.People, turn.Content))] };
    }

    /// <summary>The prompt as it is, or in the request's own template and behind its context.</summary>
    private static RawText ReadText(in JsonFields body, string prompt)
    {
        if (body.Text("template") is { Length: > 0 } template)
            prompt = PromptTemplate.Render(template, body.Text("system") ?? "", prompt, body.Text("suffix") ?? "");
        var before = body.Array("context", int.MaxValue) is { } context ? TokenIds.ReadText(context, "context").Parts : [];
        return new(before.Count > 0 ? "context" : "prompt", [.. before, (prompt, 0)], ReadsMarkup: true);
    }
}
