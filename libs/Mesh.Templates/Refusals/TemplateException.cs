namespace Mesh.Templates.Refusals;

/// <summary>A template cannot be read or rendered. The message says why, for whoever chose the model.</summary>
/// <param name="line">Of the template, from 1; 0 where it has none.</param>
public class TemplateException(string message, int line = 0) : Exception(line > 0 ? $"line {line}: {message}" : message)
{
    public int Line { get; } = line;

    /// <summary>The message without the line.</summary>
    public string Reason { get; } = message;
}

/// <summary>The template refuses the conversation by <c>raise_exception</c>; the message is its own.</summary>
public sealed class ConversationRefusedException(string message) : TemplateException(message);
