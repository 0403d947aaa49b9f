using System.Text;
using System.Text.RegularExpressions;
using Mesh.Contracts.Requests;

namespace Router.Api.Protocols.Ollama;

/// <summary>The <c>template</c> of <c>/api/generate</c>, in Go's language: its variables, and <c>if</c>, <c>else</c> and <c>end</c> around them.</summary>
internal static partial class PromptTemplate
{
    private const int MaxLength = 1 << 16, MaxPrompt = 1 << 22;

    /// <summary>As in Ollama, the text ends where the template puts the answer.</summary>
    /// <exception cref="ApiException">Invalid: it uses more of the language, or is too long.</exception>
    public static string Render(string template, string system, string prompt, string suffix)
    {
        if (template.Length > MaxLength)
            throw Refusal($"it has more than {MaxLength} characters");
        // Texts and actions take turns. Each open "if" has an entry that says whether its branch is written.
        var (pieces, text, branches) = (Actions().Split(template), new StringBuilder(), new Stack<bool>());
        for (var i = 0; i < pieces.Length; i++)
        {
            if (i % 2 == 0)
            {
                var plain = i > 0 && pieces[i - 1].EndsWith('-') ? pieces[i].TrimStart() : pieces[i];
                Write(plain.Contains("{{", StringComparison.Ordinal) ? throw Refusal("a '{{' is not closed")
                    : i + 1 < pieces.Length && pieces[i + 1].StartsWith('-') ? plain.TrimEnd() : plain);
                continue;
            }
            switch (pieces[i].Trim('-').Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            {
                case ["if", var name]:
                    branches.Push(ValueOf(name).Length > 0);
                    break;
                case ["else"] when branches.Count > 0:
                    branches.Push(!branches.Pop());
                    break;
                case ["end"] when branches.Count > 0:
                    branches.Pop();
                    break;
                case [".Response"] when !branches.Contains(false):
                    return text.ToString();
                case var words:
                    Write(ValueOf(string.Join(' ', words)));
                    break;
            }
        }
        return branches.Count == 0 ? text.ToString() : throw Refusal("an 'if' has no 'end'");

        string ValueOf(string name) => name switch
        {
            ".System" => system,
            ".Prompt" => prompt,
            ".Suffix" => suffix,
            ".Response" => "",
            _ => throw Refusal($"'{name[..Math.Min(name.Length, 64)]}' is not understood here"),
        };

        void Write(string more)
        {
            if (!branches.Contains(false) && text.Append(more).Length > MaxPrompt)
                throw Refusal($"its prompt has more than {MaxPrompt} characters");
        }
    }

    private static ApiException Refusal(string cause) => ApiErrors.Unsupported("template",
        $"This 'template' is not supported: {cause}. Use .System, .Prompt, .Suffix, .Response, if, else and end, or write the whole prompt and set 'raw' to true.");

    [GeneratedRegex(@"\{\{([^{}]*)\}\}")]
    private static partial Regex Actions();
}
