using System.Globalization;
using System.Text;
using Mesh.Tool.Chat;

namespace Mesh.Tool.Conversations;

/// <summary>Writes one answer as it grows. Control characters are shown as their codes, also in a pipe: that may end in a terminal too.</summary>
/// <param name="hasStyles">Whether the output understands escape sequences.</param>
internal sealed class AnswerWriter(TextWriter output, bool showsReasoning, bool hasStyles)
{
    private bool _isReasoning;

    /// <summary>Whether anything was written since the last end.</summary>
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
            (HasBegun, _isReasoning) = (true, false);
        }
    }

    public void End()
    {
        output.WriteLine();
        (HasBegun, _isReasoning) = (false, false);
    }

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
