using System.Text.Json.Nodes;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Templates;
using Mesh.Templates.Refusals;

namespace Mesh.Chat;

/// <summary>A conversation as the model reads it, whichever API it came by.</summary>
public static class ChatPrompt
{
    public static int[] Encode(ITokenizer tokenizer, IReadOnlyList<ChatTurn> turns, AnswerForm form, ChatEnd end = ChatEnd.NewAnswer)
    {
        if (form.MayThink(tokenizer, end))
            return Render(tokenizer, turns, end, form.Template, form.Tools);
        var prompt = Render(tokenizer, turns, end, TemplateVariables.WithoutThinking(form.Template), form.Tools);
        var isCall = form.Tools?.IsForced == true;
        var hasOwnHead = isCall && tokenizer.Calls == ToolCallForm.Channels;
        if (MarkTokens.Of(tokenizer) is { } marks && end == ChatEnd.NewAnswer)
            prompt = [.. prompt, .. tokenizer.Encode(BeforeAnswer(tokenizer.Thoughts!, marks.IsOpenBehind(prompt), hasOwnHead), parseSpecial: true)];
        return isCall ? [.. prompt, .. tokenizer.Encode(CallMarkup.Of(tokenizer).Form.Opening, parseSpecial: true)] : prompt;
    }

    /// <summary>The conversation alone. Tools and calls are told by the model's template if it can, else as text.</summary>
    /// <exception cref="ApiException">The template refuses the conversation or fails, or fails only with these variables.</exception>
    public static int[] Render(ITokenizer tokenizer, IReadOnlyList<ChatTurn> turns, ChatEnd end, JsonObject? variables, ToolSet? tools = null) =>
        ImageMarkers.For(turns) is { } images
            ? images.Encode(tokenizer, Write(tokenizer, [.. turns.Select(images.Mark)], end, variables, tools))
            : tokenizer.Encode(Write(tokenizer, turns, end, variables, tools));

    /// <summary>As <see cref="Render"/>, as text in pieces.</summary>
    public static IReadOnlyList<(string Text, bool IsMarkup)> Write(
        ITokenizer tokenizer, IReadOnlyList<ChatTurn> turns, ChatEnd end, JsonObject? variables, ToolSet? tools = null)
    {
        try
        {
            return Arrange(tokenizer, turns, end, variables, tools);
        }
        catch (ConversationRefusedException refused)
        {
            throw ApiErrors.Invalid("messages", $"The model's chat template refuses this conversation: {refused.Message}", "conversation_refused");
        }
        catch (TemplateException fault)
        {
            throw ApiErrors.Invalid("messages", fault.Message, "chat_template_failed");
        }
    }

    /// <summary>Where the thoughts of an answer to <paramref name="prompt"/> begin; null where it can have none.</summary>
    public static ThoughtStart? ThoughtsBehind(int[] prompt, ITokenizer tokenizer, AnswerForm form, ChatEnd end)
    {
        if (!form.MayThink(tokenizer, end) || MarkTokens.Of(tokenizer) is not { } marks)
            return null;
        var isOpen = marks.IsOpenBehind(prompt);
        // What goes on from a message is more of its text.
        return end == ChatEnd.Open && !isOpen ? null : new(marks, isOpen);
    }

    private static IReadOnlyList<(string, bool)> Arrange(ITokenizer tokenizer, IReadOnlyList<ChatTurn> turns, ChatEnd end, JsonObject? variables, ToolSet? tools)
    {
        var (isKnown, isPlain) = (tokenizer.Calls is not null, tools is null && TemplateFit.IsPlain(turns));
        turns = Arrangements.WithReadableCalls(turns, isKnown, end);
        if (!isKnown && tools is not null)
            turns = ToolPrompt.Add(turns, tools);
        string[]? definitions = isKnown && tools is not null ? [.. tools.Tools.Select(tool => tool.Definition)] : null;
        try
        {
            return With(variables);
        }
        catch (TemplateException fault) when (fault is not ConversationRefusedException && variables is { Count: > 0 })
        {
            _ = With(null);
            throw ApiErrors.Invalid("chat_template_kwargs", $"Invalid 'chat_template_kwargs': the model's chat template fails with these variables. {fault.Message}");
        }

        IReadOnlyList<(string, bool)> With(JsonObject? given)
        {
            // A model that can think does, as in llama-server and Ollama. Some templates would leave it off.
            if (tokenizer.Thoughts is not null)
                given = TemplateVariables.ThinkingByDefault(given);
            return new TemplateFit(tokenizer, end, given, definitions).Write(turns, isPlain);
        }
    }

    /// <summary>Some templates begin a thought whatever they are told: it ends at once. A call in a channel has a head of its own.</summary>
    private static string BeforeAnswer(ThoughtMarks marks, bool isOpen, bool hasOwnHead) => (isOpen ? $"\n{marks.Closing}\n\n" : "") + (hasOwnHead ? "" : marks.Answer);
}
