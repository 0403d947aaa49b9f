namespace Mesh.Hub.Progress;

/// <summary>Shows a download to people: on a terminal one line that is written anew, elsewhere a line for each tenth.</summary>
public sealed class ProgressLines(TextWriter writer, bool isTerminal, TimeProvider time) : IProgress<HubProgress>
{
    private const int Width = 79;
    private static readonly TimeSpan Calm = TimeSpan.FromMilliseconds(200);

    /// <summary>People wonder about longer ones.</summary>
    private static readonly TimeSpan LongPause = TimeSpan.FromSeconds(4);

    private (long Time, long Done) _start;
    private long _written;
    private long _tenth = -1;
    private string? _file;

    public void Report(HubProgress value)
    {
        if (value.Pause is { } pause)
        {
            if (pause >= LongPause)
                Say($"The download failed. Retrying in {pause.TotalSeconds:0} s.");
            return;
        }
        if (_file is null)
            _start = (time.GetTimestamp(), value.Done);
        var tenth = value.Done * 10 / Math.Max(1, value.Total);
        var isNew = value.File != _file || value.Done == value.Total;
        if (isTerminal ? !isNew && time.GetElapsedTime(_written) < Calm : tenth == _tenth)
            return;
        (_file, _tenth, _written) = (value.File, tenth, time.GetTimestamp());
        var line = Line(value);
        if (isTerminal)
            writer.Write($"\r{line.PadRight(Width)}");
        else
            writer.WriteLine(line);
        writer.Flush();
    }

    /// <summary>Under the line, which goes on below.</summary>
    private void Say(string line)
    {
        End();
        _file = null;
        writer.WriteLine(line);
        writer.Flush();
    }

    /// <summary>Ends the line, after success and failure alike.</summary>
    public void End()
    {
        if (isTerminal && _file is not null)
            writer.WriteLine();
    }

    /// <summary>Short enough for the narrowest terminal: a line that wraps could not be written anew.</summary>
    private string Line(HubProgress at)
    {
        var seconds = time.GetElapsedTime(_start.Time).TotalSeconds;
        var speed = seconds >= 1 && at.Done > _start.Done ? $", {Sizes.Of((long)((at.Done - _start.Done) / seconds))}/s" : "";
        var text = $" {at.Done * 100 / Math.Max(1, at.Total)} % of {Sizes.Of(at.Total)}{speed}";
        var name = at.File[(at.File.LastIndexOf('/') + 1)..];
        return (name.Length + text.Length <= Width ? name : name[..(Width - text.Length - 3)] + "...") + text;
    }
}
