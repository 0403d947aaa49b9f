using Mesh.Chat.Turns;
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

    /// <returns>Null where there is neither a prompt nor an image.</returns>
    public static AnswerRequest? ReadGenerate(in JsonFields body, CompletionSettings settings)
    {
        if (body.Flag("raw") && (body.HasSome("template") || body.HasSome("system") || body.HasSome("context")))
            throw ApiErrors.Invalid("raw", "raw mode does not support template, system, or context");
        var prompt = body.Text("prompt") ?? "";
        if (prompt.Length == 0 && !body.HasSome("images"))
            return null;
        if (body.HasSome("images") && ConflictWithImages(body) is { } conflict)
        {
            // Which refusal it gets depends on whether the model sees.
            var invalid = new OllamaImages([new InvalidImage("images", $"Images cannot be combined with {conflict}.")], 0, OllamaErrors.Images("images"));
            return new("cmpl-", new AnswerInput.Text("prompt", [RawText.Of("prompt", prompt) with { Images = invalid.In(prompt) }]), settings);
        }
        var images = OllamaImages.Read(body, isQuestion: true);
        if (body.Flag("raw") || body.HasSome("template"))
            return new("cmpl-", new AnswerInput.Text("prompt", [ReadText(body, prompt, images)]), settings);
        // The answer's context needs its tokens, which are listed only with log-probabilities.
        settings = settings with { LogProbabilities = settings.LogProbabilities ?? 0, ListsUnasked = settings.LogProbabilities is null };
        if (body.Text("suffix") is { Length: > 0 } suffix)
            return new("cmpl-", new AnswerInput.Infill("prompt", "", suffix, []) { Prompt = prompt }, settings);
        var question = new ChatTurn("user", prompt) { Images = images.In(prompt) };
        ChatTurn[] turns = body.Text("system") is { Length: > 0 } system ? [new("system", system), question] : [question];
        var chat = new AnswerInput.Chat("prompt", turns, Truncates: body.Flag("truncate", otherwise: true))
        {
            Before = body.Array("context", int.MaxValue) is { } context ? TokenIds.ReadText(context, "context") : null,
            KeepsFamily = true,
        };
        return new("cmpl-", chat, settings) { Parts = [.. turns.Select(turn => RequestPart.Of(PartSource.People, turn.Content))] };
    }

    private static string? ConflictWithImages(in JsonFields body) => body.HasSome("template")
        ? body.HasSome("context") ? "both 'template' and 'context'" : null
        : body.HasSome("suffix") && !body.Flag("raw") ? "'suffix'" : null;

    /// <summary>The prompt as it is, or in the request's own template and behind its context.</summary>
    private static RawText ReadText(in JsonFields body, string prompt, OllamaImages images)
    {
        if (body.Text("template") is { Length: > 0 } template)
            prompt = PromptTemplate.Render(template, body.Text("system") ?? "", images.Tagged(prompt), body.Text("suffix") ?? "");
        var before = body.Array("context", int.MaxValue) is { } context ? TokenIds.ReadText(context, "context").Parts : [];
        return new(before.Count > 0 ? "context" : "prompt", [.. before, (prompt, 0)], ReadsMarkup: true) { Images = images.In(prompt) };
    }
}
