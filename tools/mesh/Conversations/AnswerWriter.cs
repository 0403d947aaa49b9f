using System.Globalization;
using System.Text;
using Mesh.Tool.Chat;

namespace Mesh.Tool.Conversations;

/// <summary>Writes one answer as it grows. Control characters are shown as their codes, also in a pipe: that may end in a terminal too.</summary>
/// <param name="hasStyles">Whether the output understands escape sequences.</param>
internal sealed class AnswerWriter(TextWriter output, bool showsReasoning, bool hasStyles)
{
    private readonly StringBuilder _answer = new();
    private bool _isReasoning;

    /// <summary>As the model wrote it, without the reasoning.</summary>
    public string Answer => _answer.ToString();

    /// <summary>Whether anything was written.</summary>
    public bool HasBegun { get; private set; }

    public void Write(ChunkDelta delta)
    {
        if (showsReasoning && delta.ReasoningContent is { Length: > 0 } reasoning)
        {
            // Each piece resets the style, so that no way of ending leaves the terminal dim.
            output.Write(hasStyles ? $"\e[2m{Harmless(reasoning)}\e[0m" : Harmless(reasoning));
            (HasBegun, _isReasoning) = (true, true);
        }
        if (delta.Content is { Length: > 0 } text)
        {
            output.Write(_isReasoning ? $"\n\n{Harmless(text)}" : Harmless(text));
            _answer.Append(text);
            (HasBegun, _isReasoning) = (true, false);
        }
    }

    public void End() => output.WriteLine();

    /// <summary>Joiners and direction marks stay, since emoji and many scripts need them.</summary>
    private static string Harmless(string text)
    {
        var shown = new StringBuilder(text.Length);
        foreach (var c in text)
            if (c is '\n' or '\t' || !char.IsControl(c))
                shown.Append(c);
            else if (c != '\r')
                shown.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
        return shown.ToString();
    }
}
