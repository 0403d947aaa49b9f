using System.Text;
using System.Text.RegularExpressions;

namespace Mesh.Platform.Catalog.GoTemplates;

/// <summary>
/// Translates one of Ollama's templates into a Jinja chat template that writes the same prompts. It knows <c>if</c>, <c>range</c>, <c>with</c>, variables and the
/// functions of <see cref="GoExpression"/>. The translation never sees tools, so the mesh describes them itself, as for any template without them.
/// </summary>
internal sealed partial class GoTemplate
{
    private const int MaxLength = 64 << 10, MaxDepth = 16;

    /// <summary>Makes the values that Ollama gives a template. Neighbouring messages of one role become one.</summary>
    private const string Values = """
        {%- set v = namespace() %}
        {%- set top = namespace(System='', Prompt='', Response='', Messages=[], IsThinkSet=enable_thinking is defined, Think=enable_thinking is defined and enable_thinking) %}
        {%- for m in messages %}
        {%- set role = 'user' if m.role == 'tool' else m.role %}
        {%- set text = m.content or '' %}
        {%- if role == 'system' %}{% set top.System = top.System ~ ('\n\n' if top.System else '') ~ text %}{% endif %}
        {%- if top.Messages and top.Messages[-1].Role == role %}
        {%- set text = top.Messages[-1].Content ~ '\n\n' ~ text %}{% set top.Messages = top.Messages[:-1] %}
        {%- endif %}
        {%- set top.Messages = top.Messages + [{'Role': role, 'Content': text, 'Thinking': m.reasoning_content or ''}] %}
        {%- endfor %}
        """;

    private readonly StringBuilder _jinja = new();
    private readonly Stack<Block> _blocks = new([new("", "top", [])]);
    private readonly bool _endsAtResponse;
    private bool _isCut;
    private int _names;

    private GoTemplate(bool endsAtResponse) => _endsAtResponse = endsAtResponse;

    /// <exception cref="FormatException">It is no template, or uses something unknown. The message is the end of a sentence.</exception>
    public static string ToJinja(string source)
    {
        if (source.Length > MaxLength)
            throw new FormatException("it is too long");
        var pieces = Split(source);
        if (pieces.Exists(piece => piece.Mentions("Messages")))
            return Values + Translate(pieces, endsAtResponse: false);
        if (!pieces.Exists(piece => piece.Mentions("Prompt")))
            throw new FormatException("it has no place for the prompt");
        // The older kind of template writes one exchange. The last one stops where the answer begins.
        if (!pieces.Exists(piece => piece.Mentions("Response")))
            pieces.Add(new("", [".Response"]));
        var exchange = Translate(pieces, endsAtResponse: false);
        return Values + "{% set top.System = '' %}{% for m in top.Messages %}"
            + "{% if m.Role == 'system' and top.Prompt or m.Role != 'assistant' and top.Response %}"
            + exchange + "{% set top.System = '' %}{% set top.Prompt = '' %}{% set top.Response = '' %}{% endif %}"
            + "{% if m.Role == 'system' %}{% set top.System = m.Content %}{% elif m.Role == 'assistant' %}{% set top.Response = m.Content %}"
            + "{% else %}{% set top.Prompt = m.Content %}{% endif %}{% endfor %}"
            + "{% if top.Response and not add_generation_prompt %}" + exchange + "{% else %}" + Translate(pieces, endsAtResponse: true) + "{% endif %}";
    }

    private static List<Piece> Split(string source)
    {
        var (pieces, at, trimsStart) = (new List<Piece>(), 0, false);
        while (true)
        {
            var open = source.IndexOf("{{", at, StringComparison.Ordinal);
            var text = open < 0 ? source[at..] : source[at..open];
            text = trimsStart ? text.TrimStart(' ', '\t', '\r', '\n') : text;
            if (open < 0)
                return [.. pieces, new(text, [])];
            if (Action().Match(source, open) is not { Success: true } action)
                throw new FormatException("it has an action that cannot be read");
            pieces.Add(new(action.Groups["before"].Success ? text.TrimEnd(' ', '\t', '\r', '\n') : text, [.. action.Groups["word"].Captures.Select(word => word.Value)]));
            (at, trimsStart) = (open + action.Length, action.Groups["after"].Success);
        }
    }

    private static string Translate(List<Piece> pieces, bool endsAtResponse)
    {
        var template = new GoTemplate(endsAtResponse);
        foreach (var piece in pieces)
            template.Add(piece);
        return template._blocks.Count == 1 ? template._jinja.ToString() : throw new FormatException("it lacks an 'end'");
    }

    private void Add(Piece piece)
    {
        if (piece.Text.Length > 0)
            Print(GoExpression.Literal(piece.Text));
        switch (piece.Words)
        {
            case []:
                break;
            case ["if", .. var condition]:
                Tag($"if {Value(condition)}");
                Open("if", _blocks.Peek().Dot);
                break;
            case ["with", .. var value]:
                var name = NewName();
                Tag($"set {name} = {Value(value)}");
                Tag($"if {name}");
                Open("if", name);
                break;
            case ["range", .. var range]:
                AddRange(range);
                break;
            case ["else", .. var rest]:
                var kind = Close();
                Tag(rest switch { [] => "else", ["if", .. var other] when kind == "if" => $"elif {Value(other)}", _ => throw new FormatException("it has an unknown 'else'") });
                Open(kind == "if" && rest.Length > 0 ? kind : $"else {kind}", _blocks.Peek().Dot);
                break;
            case ["end"]:
                Tag(Close().EndsWith("if", StringComparison.Ordinal) ? "endif" : "endfor");
                break;
            case ["break" or "continue"] when _blocks.Any(block => block.Kind == "for"):
                Tag(piece.Words[0]);
                break;
            case [['$', _, ..] variable, ":=" or "=", .. var value]:
                var assigned = Value(value);
                Tag($"set {(piece.Words[1] == "=" ? Find(variable) : Declare(variable))} = {assigned}");
                break;
            default:
                Print(Value(piece.Words));
                _isCut |= _endsAtResponse && piece.Mentions("Response");
                break;
        }
    }

    private void AddRange(string[] words)
    {
        var (index, element, list) = words switch
        {
            [['$', ..] first, ",", ['$', ..] second, ":=", .. var rest] => (first, second, rest),
            [['$', ..] only, ":=", .. var rest] => (null, only, rest),
            _ => ((string?)null, (string?)null, words),
        };
        var item = $"item{_blocks.Count}";
        Tag($"for {item} in ({Value(list)} or [])");
        Open("for", item);
        if (index is not null)
            Tag($"set {Declare(index)} = loop.index0");
        if (element is not null)
            Tag($"set {Declare(element)} = {item}");
    }

    private void Open(string kind, string dot) => _blocks.Push(_blocks.Count <= MaxDepth ? new(kind, dot, []) : throw new FormatException("it is nested too deeply"));

    private string Close() => _blocks.Count > 1 ? _blocks.Pop().Kind : throw new FormatException("it has an 'else' or 'end' too many");

    /// <summary>In a namespace, since Jinja forgets what a loop assigns to a plain variable.</summary>
    private string NewName() => $"v.n{_names++}";

    private string Declare(string variable) => _blocks.Peek().Variables[variable] = NewName();

    private string Find(string variable) => variable switch
    {
        "" => _blocks.Peek().Dot,
        "$" => "top",
        _ => _blocks.Select(block => block.Variables.GetValueOrDefault(variable)).FirstOrDefault(name => name is not null)
            ?? throw new FormatException("it uses a variable that it does not declare"),
    };

    private string Value(string[] words) => GoExpression.ToJinja(words, Find);

    private void Tag(string statement) => _jinja.Append("{% ").Append(statement).Append(" %}");

    private void Print(string value)
    {
        if (!_isCut)
            _jinja.Append("{{ ").Append(value).Append(" }}");
    }

    [GeneratedRegex("""
        \G\{\{(?<before>-\s)?(?>\s*)(?>/\*.*?\*/|(?>\s*(?<word>"(\\.|[^"\\])*"|`[^`]*`|:=|[=(),|]|-?[0-9]+|[$.a-zA-Z_][.a-zA-Z0-9_]*))*)(?>\s*)(?<after>-)?\}\}
        """, RegexOptions.ExplicitCapture | RegexOptions.Singleline)]
    private static partial Regex Action();

    /// <summary>A text and the action behind it.</summary>
    private sealed record Piece(string Text, string[] Words)
    {
        public bool Mentions(string field) => Array.Exists(Words, word => word[0] is '.' or '$' && word.Split('.').Contains(field));
    }

    /// <param name="Dot">What <c>.</c> means in it.</param>
    private sealed record Block(string Kind, string Dot, Dictionary<string, string> Variables);
}
