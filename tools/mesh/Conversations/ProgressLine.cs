using System.Globalization;
using Mesh.Tool.Chat;

namespace Mesh.Tool.Conversations;

/// <summary>Shows on one line of a terminal how much of a long prompt has been read, and erases that line at the end.</summary>
internal sealed class ProgressLine(TextWriter terminal) : IDisposable
{
    private const int DelayMilliseconds = 1000;

    private int _width;

    public void Show(ChunkProgress progress)
    {
        if (progress.Processed >= progress.Total)
            Dispose();
        else if (progress.TimeMs >= DelayMilliseconds)
            Write(string.Create(CultureInfo.InvariantCulture, $"Reading the prompt: {progress.Processed:N0} of {progress.Total:N0} tokens"));
    }

    public void Dispose()
    {
        if (_width > 0)
            Write("");
    }

    public void Write(string line)
    {
        terminal.Write($"{line.PadRight(_width)}\r");
        terminal.Flush();
        _width = line.Length;
    }
}
