using System.Text.Json.Nodes;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Inference.Tokenizer;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Mesh.Templates.Refusals;

namespace Mesh.Chat;

/// <summary>A conversation as the model reads it, whichever API it came by.</summary>
internal static class ChatPrompt
{
    public static int[] Encode(ModelTokenizer tokenizer, IReadOnlyList<ChatTurn> turns, CompletionSettings settings, ChatEnd end = ChatEnd.NewAnswer)
    {
        if (settings.MayThink)
            return Render(tokenizer, turns, end, settings.Template, settings.Tools);
        var prompt = Render(tokenizer, turns, end, TemplateVariables.WithoutThinking(settings.Template), settings.Tools);
        var isCall = settings.Tools?.IsForced == true;
        if (MarkTokens.Of(tokenizer) is { } marks && end == ChatEnd.NewAnswer)
            prompt = [.. prompt, .. tokenizer.Encode(BeforeAnswer(tokenizer.Thoughts!, marks.IsOpenBehind(prompt), isCall), parseSpecial: true)];
        return isCall ? [.. prompt, .. tokenizer.Encode(CallMarkup.Of(tokenizer).Form.Opening, parseSpecial: true)] : prompt;
    }

    /// <summary>The conversation alone. Tools and calls are told by the model's template if it can, else as text.</summary>
    /// <exception cref="ApiException">The template fails with these variables, and does not without them.</exception>
    public static int[] Render(ModelTokenizer tokenizer, IReadOnlyList<ChatTurn> turns, ChatEnd end, JsonObject? variables, ToolSet? tools = null) =>
        tokenizer.Encode(Write(tokenizer, turns, end, variables, tools));

    /// <summary>As <see cref="Render"/>, as text in pieces.</summary>
    public static IReadOnlyList<(string Text, bool IsMarkup)> Write(
        ModelTokenizer tokenizer, IReadOnlyList<ChatTurn> turns, ChatEnd end, JsonObject? variables, ToolSet? tools = null)
    {
        var (isKnown, isPlain) = (tokenizer.Calls is not null, tools is null && TemplateFit.IsPlain(turns));
        // What goes on behind a call is text: no template ends inside of one.
        if (!isKnown || (end == ChatEnd.Open && turns[^1].Calls.Count > 0))
            turns = ToolPrompt.Tell(turns);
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

        IReadOnlyList<(string, bool)> With(JsonObject? given) =>
            isPlain ? tokenizer.WriteChat(turns, end, given) : new TemplateFit(tokenizer, end, given, definitions).Write(turns);
    }

    /// <summary>The settings for an answer to <paramref name="prompt"/>: with the marks of its thoughts, if it can have any.</summary>
    public static CompletionSettings ReadThoughts(CompletionSettings settings, ModelTokenizer tokenizer, int[] prompt, ChatEnd end = ChatEnd.NewAnswer)
    {
        if (!settings.MayThink || MarkTokens.Of(tokenizer) is not { } marks)
            return settings;
        var isOpen = marks.IsOpenBehind(prompt);
        // What goes on from a message is more of its text.
        return end == ChatEnd.Open && !isOpen ? settings : settings with { Thoughts = new(marks, isOpen) };
    }

    /// <summary>Some templates begin a thought whatever they are told: it ends at once. A call has a mark of its own.</summary>
    private static string BeforeAnswer(ThoughtMarks marks, bool isOpen, bool isCall) => (isOpen ? $"\n{marks.Closing}\n\n" : "") + (isCall ? "" : marks.Answer);
}
