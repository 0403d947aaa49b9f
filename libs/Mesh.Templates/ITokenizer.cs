using System.Text.Json.Nodes;
using Mesh.Contracts.Tokens;

namespace Mesh.Templates;

/// <summary>A model's vocabulary with the markup that it was trained on: of conversations, calls, gaps and pairs. Safe for concurrent use.</summary>
public interface ITokenizer : IVocabulary
{
    /// <summary>SHA-256, lower-case hex; equal where everything about two tokenizers is.</summary>
    string Fingerprint { get; }

    /// <summary>In Jinja's language.</summary>
    string ChatTemplate { get; }

    /// <summary>The token that begins a text; -1 where there is none.</summary>
    int Begin { get; }

    /// <summary>The end token that ends what a speaker says; -1 where there is none.</summary>
    int End { get; }

    /// <summary>The marks of the model's thoughts, as its chat template has them; null where it has none.</summary>
    /// <exception cref="TemplateException">The chat template cannot be read.</exception>
    ThoughtMarks? Thoughts { get; }

    /// <summary>How the model writes calls, as its chat template teaches it; null where the template does not tell it of tools.</summary>
    /// <exception cref="TemplateException">The chat template cannot be read.</exception>
    ToolCallForm? Calls { get; }

    /// <summary>A conversation in the model's own chat format, as text in pieces. Markup becomes control tokens; what speakers say never does.</summary>
    /// <param name="variables">More of the template's variables, each a plain value, such as <c>enable_thinking</c>.</param>
    /// <param name="tools">Functions that the model may call: JSON in OpenAI's form. Only for a template that tells of them, see <see cref="Calls"/>.</param>
    /// <exception cref="ArgumentException">A role is no plain word: it would be markup.</exception>
    /// <exception cref="TemplateException">The model's chat template refuses the conversation (<see cref="ConversationRefusedException"/>), or has a fault.</exception>
    IReadOnlyList<(string Text, bool IsMarkup)> WriteChat(
        IReadOnlyList<ChatTurn> turns, ChatEnd end = ChatEnd.NewAnswer, JsonObject? variables = null, IEnumerable<string>? tools = null);

    /// <summary>What <see cref="WriteChat"/> wrote.</summary>
    int[] Encode(IReadOnlyList<(string Text, bool IsMarkup)> chat);

    /// <summary>What is missing between two texts is to be written; null for a model that was not trained for it.</summary>
    /// <param name="others">Other files of the same project.</param>
    int[]? EncodeInfill(string before, string behind, IReadOnlyList<(string Name, string Text)> others);

    /// <summary>A query and a document as a reranker reads them, together.</summary>
    int[] EncodePair(string query, string document);
}
