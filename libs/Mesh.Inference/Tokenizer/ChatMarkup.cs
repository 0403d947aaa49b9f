using System.Buffers;
using System.Text;
using System.Text.Json.Nodes;
using Mesh.Templates;
using Mesh.Templates.Refusals;

namespace Mesh.Inference.Tokenizer;

/// <summary>
/// A conversation in a model's markup, so that nobody can talk in markup: control tokens that somebody writes out go through the template in disguise, and are a
/// plain text again behind it. The others are cut out of what the template made.
/// </summary>
/// <param name="template">The model's own.</param>
/// <param name="controls">Texts of its control tokens.</param>
internal sealed class ChatMarkup(ChatTemplate template, IReadOnlyList<string> controls, TimeProvider time)
{
    /// <summary>For models that bring no template: ChatML, as llama.cpp takes it then.</summary>
    public const string Default =
        "{% for m in messages %}<|im_start|>{{ m.role }}\n{{ m.content }}<|im_end|>\n{% endfor %}{% if add_generation_prompt %}<|im_start|>assistant\n{% endif %}";

    // Of the private use area. If somebody writes them, a control token's text may take their place, and that is text too.
    private const char Opens = '\uE000', Closes = '\uE001', Ends = '\uE002';
    private const int MaxDisguise = 12;   // characters: two marks and a number
    private static readonly SearchValues<char> RoleCharacters = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-");
    private readonly string[] _controls = [.. controls.OrderByDescending(c => c.Length)];
    private readonly SearchValues<string>? _known = controls.Count > 0 ? SearchValues.Create([.. controls], StringComparison.Ordinal) : null;

    /// <summary>The marks of the model's thoughts; null where it has none.</summary>
    public ThoughtMarks? Thoughts => template.Thoughts;

    /// <summary>How the model writes calls; null where its template does not tell it of tools.</summary>
    public ToolCallForm? Calls => template.Calls;

    /// <summary>Pieces to tokenize one after the other; special ones are control tokens.</summary>
    /// <param name="variables">More of the template's variables, each a plain value.</param>
    /// <param name="tools">Functions that the model may call: JSON in OpenAI's form.</param>
    /// <exception cref="ArgumentException">A role is no plain word: it would be markup.</exception>
    /// <exception cref="TemplateException">The template refuses the conversation, or has a fault.</exception>
    public IEnumerable<(string Text, bool IsSpecial)> Render(
        IReadOnlyList<ChatTurn> turns, ChatEnd end, JsonObject? variables = null, IEnumerable<string>? tools = null)
    {
        var messages = new JsonArray();
        var written = new ChatRequest(template, Disguised);
        for (var i = 0; i < turns.Count; i++)
        {
            var role = turns[i].Role;
            if (role.Length is 0 or > 32 || role.AsSpan().ContainsAnyExcept(RoleCharacters))
                throw new ArgumentException($"'{role}' is not a valid role: use 1 to 32 letters, digits, '_' and '-'.", nameof(turns));
            var isOpen = end == ChatEnd.Open && i == turns.Count - 1;
            messages.Add(written.Message(turns[i], isOpen ? Ends.ToString() : ""));
        }
        var request = new JsonObject();
        if (variables is not null)
            foreach (var (name, value) in variables)
                request[name] = value is JsonValue given && given.TryGetValue<string>(out var said) ? Disguised(said) : value?.DeepClone();
        request["messages"] = messages;
        if (tools is not null)
            request["tools"] = written.Tools(tools);
        request["add_generation_prompt"] = end == ChatEnd.NewAnswer;
        var text = template.Render(request, time.GetLocalNow());
        // An open turn lacks what the template writes behind it.
        if (end == ChatEnd.Open)
            text = text.LastIndexOf(Ends) is >= 0 and var at ? text[..at] : throw new TemplateException("It does not render the last message, which must be continued.");
        return Split(text);
    }

    private string Disguised(string content)
    {
        if (_known is null || !content.AsSpan().ContainsAny(_known))
            return content;
        var text = new StringBuilder();
        for (var rest = content.AsSpan(); ;)
        {
            var next = rest.IndexOfAny(_known);
            if (next < 0)
                return text.Append(rest).ToString();
            var control = ControlAt(rest[next..]);
            text.Append(rest[..next]).Append(Opens).Append(control).Append(Closes);
            rest = rest[(next + _controls[control].Length)..];
        }
    }

    private IEnumerable<(string, bool)> Split(string text)
    {
        for (var at = 0; at < text.Length;)
        {
            var next = _known is null ? -1 : text.AsSpan(at).IndexOfAny(_known);
            if (next != 0)
                yield return (Plain(next < 0 ? text[at..] : text.Substring(at, next)), false);
            if (next < 0)
                yield break;
            var control = _controls[ControlAt(text.AsSpan(at + next))];
            yield return (control, true);
            at += next + control.Length;
        }
    }

    private string Plain(string text)
    {
        if (!text.Contains(Opens))
            return text;
        var plain = new StringBuilder();
        for (var at = 0; at < text.Length; at++)
        {
            var close = text[at] == Opens ? text.IndexOf(Closes, at, Math.Min(MaxDisguise, text.Length - at)) : -1;
            if (close < 0 || !int.TryParse(text.AsSpan(at + 1, close - at - 1), out var control) || control < 0 || control >= _controls.Length)
            {
                plain.Append(text[at]);
                continue;
            }
            plain.Append(_controls[control]);
            at = close;
        }
        return plain.ToString();
    }

    private int ControlAt(ReadOnlySpan<char> text)
    {
        for (var i = 0; i < _controls.Length; i++)
            if (text.StartsWith(_controls[i], StringComparison.Ordinal))
                return i;
        throw new InvalidOperationException("No control token begins here.");
    }
}
