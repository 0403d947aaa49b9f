using System.Text.Json.Nodes;
using Mesh.Chat.Tools;
using Mesh.Templates;
using Mesh.Templates.Refusals;

namespace Mesh.Chat;

/// <summary>
/// Writes a conversation in the first arrangement that the model's template takes. Templates refuse some places of system messages and calls, fail on
/// them, or leave them out without a word. Which they do depends on the whole conversation, so the template is asked each time.
/// </summary>
/// <param name="definitions">Of the tools that the template tells of.</param>
internal sealed class TemplateFit(ITokenizer tokenizer, ChatEnd end, JsonObject? variables, string[]? definitions)
{
    private const string System = "system", User = "user", Tool = "tool";
    public const char Mark = '\uE003';   // of the private use area

    /// <exception cref="TemplateException">What the template said to the conversation as it came, when no arrangement helps.</exception>
    public IReadOnlyList<(string Text, bool IsMarkup)> Write(IReadOnlyList<ChatTurn> turns, bool isPlain)
    {
        TemplateException? first = null;
        foreach (var arrange in Arrangements.All)
            try
            {
                if ((isPlain && first is null) || ShowsSystems(turns, arrange))
                    return WriteWithTools(arrange(turns));
            }
            catch (TemplateException fault)
            {
                first ??= fault;
            }
        throw first ?? new ConversationRefusedException("It drops system messages in every position.");
    }

    /// <summary>What every template is made for. It is arranged only if the template refuses it.</summary>
    public static bool IsPlain(IReadOnlyList<ChatTurn> turns) =>
        turns.Index().All(t => t.Item is { Role: not Tool, Calls.Count: 0, IsMore: false } && (t.Item.Role != System || t.Index == 0))
        && turns is [{ Role: not System }, ..] or [_, { Role: User }] or [_, { Role: User }, .., { Role: User }];

    /// <summary>Tries the same turns with marks for texts, which costs little and cannot be mistaken for what somebody else wrote.</summary>
    private bool ShowsSystems(IReadOnlyList<ChatTurn> turns, Func<IReadOnlyList<ChatTurn>, IReadOnlyList<ChatTurn>> arrange)
    {
        var atRisk = Arrangements.AtRisk(turns);
        if (atRisk.Count == 0)
            return true;
        var marked = Arrangements.Outline(turns, i => atRisk.Contains(i) ? $"{Mark}{i}{Mark}" : "x");
        var written = tokenizer.WriteChat(arrange(marked), end, variables, definitions is null ? null : [ToolDefinition.Described("""{"function":{"name":"x"}}""")]);
        return string.Concat(written.Select(piece => piece.Text)).Split(Mark).Where((_, i) => i % 2 == 1).Distinct().Count() >= atRisk.Count;
    }

    /// <summary>Templates that turn schemas into another notation fail on keywords that they did not expect.</summary>
    private IReadOnlyList<(string Text, bool IsMarkup)> WriteWithTools(IReadOnlyList<ChatTurn> turns)
    {
        try
        {
            return tokenizer.WriteChat(turns, end, variables, definitions);
        }
        catch (TemplateException) when (definitions is not null)
        {
            if (Shows(definitions))
                throw;
            definitions = [.. definitions.Select(one => Shows([one]) ? one : ToolDefinition.Described(one))];
            return tokenizer.WriteChat(turns, end, variables, definitions);
        }
    }

    private bool Shows(string[] tools)
    {
        try
        {
            return tokenizer.WriteChat([new(User, "x")], tools: tools).Count > 0;
        }
        catch (TemplateException)
        {
            return false;
        }
    }
}
