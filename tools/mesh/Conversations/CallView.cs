using System.Text;
using Mesh.Hub.Progress;
using Mesh.Platform.Status;
using Mesh.Tool.Chat;
using Mesh.Tool.Documents;

namespace Mesh.Tool.Conversations;

/// <summary>Shows calls, their results and their sources on standard error, and asks for approvals there.</summary>
internal sealed class CallView(Terminal terminal, ToolChoice tools)
{
    private const int MaxShown = 200, MaxReply = 16;

    private readonly List<string> _notes = [];

    /// <summary>By number. An answer may cite a passage that an earlier question found.</summary>
    private readonly Dictionary<int, ToolSource> _passages = [];

    /// <summary>The numbers of this answer's passages, and whether it cites each.</summary>
    private readonly SortedDictionary<int, bool> _isCited = [];

    /// <summary>Of the last call that has ended. Control characters are shown as their codes.</summary>
    public string? LastResult { get; private set; }

    /// <summary>A waiting call is shown with its question.</summary>
    /// <param name="before">Null: the call is new.</param>
    public void Show(ToolCall call, ToolCall? before)
    {
        if (call.IsWaiting)
            return;
        if (before is null)
            Write($"Calling {call.Title} {Cut(call.Arguments)}");
        if (call.Output is not { } output)
            return;
        LastResult = PlainText.OfLines(output);
        Write($"  {call.Title}: " + call.Status switch
        {
            "denied" => "not allowed",
            "failed" => $"failed: {Cut(output)}",
            _ when call is { Server: null, Name: "file_search" } => Requests.RecordWords.Count(call.Sources?.Length ?? 0, "passage"),
            _ => $"{Sizes.Of(Encoding.UTF8.GetByteCount(output))}",
        });
        foreach (var source in call.Sources ?? [])
            if (source.Filename is null)
                _notes.Add($"[{source.Number}] {Cut(source.Title ?? "")} {source.Url}");
            else
                (_passages[source.Number], _isCited[source.Number]) = (source, false);
    }

    public void Cite(IEnumerable<Annotation> annotations)
    {
        foreach (var annotation in annotations)
            if (annotation.FileCitation is { Number: var number } && _passages.ContainsKey(number))
                _isCited[number] = true;
    }

    public void Warn(IEnumerable<string> warnings) => _notes.AddRange(warnings.Except(_notes).ToArray());

    /// <summary>Lists the sources and warnings that have gathered.</summary>
    public void End()
    {
        if (_isCited.Count > 0)
            Write("Sources:");
        foreach (var (number, isCited) in _isCited)
        {
            var source = _passages[number];
            Write($"[{number}] {new Place(source.Page, Cut(source.Heading ?? "")).In(source.Filename!)}{(isCited ? " (cited)" : "")}");
        }
        _isCited.Clear();
        _notes.ForEach(Write);
        _notes.Clear();
    }

    /// <returns>The user's decision for each call's id.</returns>
    /// <exception cref="ToolException">There is no terminal to ask at.</exception>
    public async Task<Dictionary<string, bool>> AskAsync(ToolCall[] waiting, CancellationToken cancellationToken)
    {
        var (approvals, always) = (new Dictionary<string, bool>(), new HashSet<string>());
        foreach (var call in waiting)
        {
            Write($"The model wants to call {call.Title} {call.Arguments}");
            if (!terminal.IsInteractive)
                continue;
            var reply = always.Contains(call.Name) ? 'y' : await ReadReplyAsync(cancellationToken);
            if (reply == 'a' && always.Add(call.Name))
                tools.AllowAlways(call);
            approvals[call.Id] = reply != 'n';
        }
        return terminal.IsInteractive ? approvals
            : throw new ToolException(ExitCode.Refused,
                "That needs your approval, and there is no terminal to ask at. It was not run. To approve in advance, add --allow.");
    }

    private async Task<char> ReadReplyAsync(CancellationToken cancellationToken)
    {
        var editor = new LineEditor(terminal.Streams, terminal.Error, MaxReply);
        while (true)
            switch ((await editor.ReadAsync("Allow it? [y] once, [a] always in this conversation, [N] no: ", cancellationToken))?.Trim().ToLowerInvariant())
            {
                case "y" or "yes" or "once":
                    return 'y';
                case "a" or "always":
                    return 'a';
                case null or "" or "n" or "no":
                    return 'n';
            }
    }

    private static string Cut(string text) => text.Length <= MaxShown ? text : $"{string.Concat(text.EnumerateRunes().Take(MaxShown))}...";

    private void Write(string line) => terminal.Error.Profile.Out.Writer.WriteLine(Plain.Of(line));
}
