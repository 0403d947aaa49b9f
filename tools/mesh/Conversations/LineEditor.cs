using System.Globalization;
using System.Text;
using Spectre.Console;

namespace Mesh.Tool.Conversations;

/// <summary>Reads a line from the keyboard, with a history and the usual keys of a shell. <c>Console.ReadLine</c> has neither on Unix, and keeps its text after Ctrl+C.</summary>
/// <param name="maxLength">Further characters of a line are ignored.</param>
internal sealed class LineEditor(IStandardStreams streams, IAnsiConsole screen, int maxLength)
{
    private const int MaxHistory = 100;

    /// <summary>What a terminal sends around pasted text.</summary>
    private const string PasteStart = "\e[200~", PasteEnd = "\e[201~";

    /// <summary>Keys that were read to see whether they are a mark, and are none.</summary>
    private readonly Queue<ConsoleKeyInfo> _readAhead = [];

    private readonly List<string> _history = [];
    private readonly StringBuilder _line = new();
    private int _cursor;
    private (int Row, int Column) _place;

    private TextWriter Writer => screen.Profile.Out.Writer;

    /// <returns>Null after Ctrl+D on an empty line.</returns>
    public async Task<string?> ReadAsync(string prompt, CancellationToken cancellationToken)
    {
        (_line.Length, _cursor, _place) = (0, 0, default);
        Echo(prompt);
        try
        {
            for (var recalled = _history.Count; ;)
            {
                var key = await NextKeyAsync(cancellationToken);
                if (await BeginsAsync(key, PasteStart, cancellationToken))
                {
                    Insert(prompt, await ReadPasteAsync(cancellationToken));
                    continue;
                }
                if (key.KeyChar is '\r' or '\n')
                    return Remember(_line.ToString());
                if (key.KeyChar == '\x04' && _line.Length == 0)
                    return null;
                if (key.Key is ConsoleKey.UpArrow or ConsoleKey.DownArrow)
                {
                    recalled = Math.Clamp(recalled + (key.Key == ConsoleKey.UpArrow ? -1 : 1), 0, _history.Count);
                    _cursor = _line.Clear().Append(_history.ElementAtOrDefault(recalled)).Length;
                    Draw(prompt);
                }
                else if (key.KeyChar == '\t' || !char.IsControl(key.KeyChar))
                    Insert(prompt, char.IsHighSurrogate(key.KeyChar) ? $"{key.KeyChar}{(await NextKeyAsync(cancellationToken)).KeyChar}" : $"{key.KeyChar}");
                else if (Edit(key))
                    Draw(prompt);
            }
        }
        finally
        {
            Echo(_line.ToString(_cursor, _line.Length - _cursor));
            Writer.WriteLine();
        }
    }

    private Task<ConsoleKeyInfo> NextKeyAsync(CancellationToken cancellationToken) =>
        _readAhead.TryDequeue(out var key) ? Task.FromResult(key) : streams.ReadKeyAsync(cancellationToken);

    /// <summary>Reads the rest of the mark, if this key begins it.</summary>
    private async Task<bool> BeginsAsync(ConsoleKeyInfo first, string mark, CancellationToken cancellationToken)
    {
        // .NET takes an escape and one more character at the end of what it has read for a key with Alt.
        var at = first.KeyChar == mark[0] ? 1 : first is { KeyChar: '[', Modifiers: ConsoleModifiers.Alt } ? 2 : 0;
        if (at == 0)
            return false;
        var read = new List<ConsoleKeyInfo>();
        for (; at < mark.Length; at++)
        {
            read.Add(await NextKeyAsync(cancellationToken));
            if (read[^1].KeyChar == mark[at])
                continue;
            read.ForEach(_readAhead.Enqueue);
            return false;
        }
        return true;
    }

    /// <summary>Its line breaks are text, and no key in it edits.</summary>
    private async Task<string> ReadPasteAsync(CancellationToken cancellationToken)
    {
        var text = new StringBuilder();
        for (var key = await NextKeyAsync(cancellationToken); !await BeginsAsync(key, PasteEnd, cancellationToken); key = await NextKeyAsync(cancellationToken))
            if (text.Length < maxLength && (key.KeyChar is '\r' or '\n' or '\t' || !char.IsControl(key.KeyChar)))
                text.Append(key.KeyChar);
        return text.Replace("\r\n", "\n").Replace('\r', '\n').ToString();
    }

    private string Remember(string line)
    {
        if (line.Length > 0 && line != _history.LastOrDefault())
            _history.Add(line);
        if (_history.Count > MaxHistory)
            _history.RemoveAt(0);
        return line;
    }

    private void Insert(string prompt, string text)
    {
        if (_line.Length >= maxLength)
            return;
        _line.Insert(_cursor, text);
        _cursor += text.Length;
        if (_cursor == _line.Length)
            Echo(text);
        else
            Draw(prompt);
    }

    /// <returns>False: the key means nothing here.</returns>
    private bool Edit(ConsoleKeyInfo key)
    {
        var (before, after) = (_line.ToString(0, _cursor), _line.ToString(_cursor, _line.Length - _cursor));
        var (previous, next) = (StringInfo.ParseCombiningCharacters(before).LastOrDefault(), _cursor + StringInfo.GetNextTextElementLength(after));
        // What lies between the two goes, and the cursor is then at the first.
        (int From, int To)? cut = (key.Key, key.KeyChar) switch
        {
            (ConsoleKey.Backspace, _) => (previous, _cursor),
            (ConsoleKey.Delete, _) or (_, '\x04') => (_cursor, next),
            (ConsoleKey.LeftArrow, _) => (previous, previous),
            (ConsoleKey.RightArrow, _) => (next, next),
            (ConsoleKey.Home, _) or (_, '\x01') => (0, 0),
            (ConsoleKey.End, _) or (_, '\x05') => (_line.Length, _line.Length),
            (_, '\x0b') => (_cursor, _line.Length),
            (_, '\x15') => (0, _cursor),
            (_, '\x17') => (before.TrimEnd().LastIndexOf(' ') + 1, _cursor),
            _ => null,
        };
        if (cut is not var (from, to))
            return false;
        _line.Remove(from, to - from);
        _cursor = from;
        return true;
    }

    /// <summary>Writes the line anew, and then its start once more to put the cursor in its place.</summary>
    private void Draw(string prompt)
    {
        Rewind("\e[J");
        Echo(prompt + _line);
        if (_cursor == _line.Length)
            return;
        Rewind("");
        Echo(prompt + _line.ToString(0, _cursor));
    }

    private void Rewind(string then)
    {
        Writer.Write(!screen.Profile.Capabilities.Ansi ? "\n" : _place.Row > 0 ? $"\e[{_place.Row}A\r{then}" : $"\r{then}");
        _place = default;
    }

    private void Echo(string text)
    {
        foreach (var (i, line) in text.Split('\n').Index())
        {
            if (i > 0)
            {
                Writer.WriteLine();
                _place = (_place.Row + 1, 0);
            }
            EchoInRow(line);
        }
    }

    private void EchoInRow(string text)
    {
        var (shown, width) = (text.Replace('\t', ' '), screen.Profile.Width);
        foreach (var rune in shown.EnumerateRunes())
        {
            var cells = Math.Max(0, rune.ToString().GetCellWidth());
            _place = _place.Column + cells > width ? (_place.Row + 1, cells) : (_place.Row, _place.Column + cells);
        }
        Writer.Write(shown);
        if (_place.Column < width)
            return;
        // A terminal leaves the cursor in a full row until the next character comes.
        Writer.Write(" \r");
        _place = (_place.Row + 1, 0);
    }
}
