using System.Text;
using Mesh.Chat.Text;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Tools;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Mesh.Serving.Answers;

/// <summary>One answer in the making: its text, how it ended, and what was asked for about its tokens.</summary>
public sealed class CompletionChoice(int index, ITokenizer? tokenizer, CompletionSettings settings, ThoughtStart? thoughts, TimeProvider time)
{
    private TextAssembler _text = TextOf(settings);
    private ThoughtReader? _thoughts = ThoughtsOf(settings, thoughts);   // of the part that is being written
    private ThoughtReader? _firstThoughts;   // set once a second part has begun
    private PartLog? _parts;
    private PieceReader? _pieces;   // set once another server has written
    private readonly TokenSpelling? _spelling = settings.Form.Tools is null || tokenizer is null ? null : TokenSpelling.Of(tokenizer);
    private ToolCallFinder? _calls = CallsOf(settings, tokenizer, thoughts);
    private readonly bool _list = settings.LogProbabilities is not null || settings.Trace;
    private List<AnswerPiece>? _added = settings.TakesBack ? [] : null;   // the text is made anew from them
    private (string Text, int[] Prompt, float[]? Scores)? _echo;
    private Withdrawal? _withdrawal;
    private long? _firstAt;   // set only where the time is limited
    private bool _isWritten, _isInlineOpen;
    private int _counted, _offset, _taken;   // _taken: of _added, those that were written

    public int Index { get; } = index;

    /// <summary>Tokens of the answer, without the one that ended it.</summary>
    public int TokenCount => _counted + UncountedTokens;

    /// <summary>How many more tokens other servers have counted than they sent pieces.</summary>
    internal int UncountedTokens { get; set; }

    internal int ServerPromptTokens { get; set; }

    /// <summary>Of those prompts that the plan does not have: another server's, a later part's, or one in an expert's own markup.</summary>
    internal PromptLoss Loss { get; set; }

    /// <summary>Draft tokens that the experts checked, and those of them that were accepted.</summary>
    public (int Count, int Accepted) Drafts { get; internal set; }

    /// <summary>The drafts that came from the request's prediction.</summary>
    public (int Accepted, int Rejected) Predicted { get; internal set; }

    /// <summary>Tokens of its prompt that no expert had to compute; known with the first token.</summary>
    public int CachedTokens { get; internal set; }

    /// <summary>Of those, the tokens of its thought.</summary>
    public int ThoughtTokens => Shown?.TokenCount ?? Math.Min(_pieces?.ReasoningTokens ?? 0, TokenCount);

    /// <summary>Those that have begun; empty for an answer that is written in one piece.</summary>
    public IReadOnlyList<WrittenPart> Parts => _parts?.Written ?? [];

    /// <summary>Why its expert answered, or that of each part, in sentences for people.</summary>
    public IEnumerable<string> Reasons => Parts.Select(part => part.Reason).DefaultIfEmpty(Reason).Select(one => one?.Text).OfType<string>().Distinct();

    /// <summary>Of an answer that is written in one piece.</summary>
    internal ChoiceReason? Reason { get; set; }

    /// <summary>The family that writes the newest of <see cref="Parts"/>; null without any.</summary>
    public string? PartFamily { get; private set; }

    /// <summary>stop, length or null while it goes on.</summary>
    public FinishReason Finish { get; private set; }

    /// <summary>The stop string that ended it, as UTF-8; null when something else did.</summary>
    public ReadOnlySpan<byte> StoppedBy => _text.StoppedBy;

    /// <summary>UTF-8 that was not written yet.</summary>
    public ReadOnlySpan<byte> Text => _text.Ready;

    /// <summary>UTF-8 of what the model thought before it answered, as far as it was not written yet.</summary>
    public ReadOnlySpan<byte> Thought => Shown is { } shown ? shown.Text : _pieces is null ? [] : _pieces.Reasoning;

    /// <summary>Tokens that were not written yet, when log-probabilities or traces were asked for.</summary>
    public List<ListedToken> Tokens { get; } = [];

    /// <summary>Calls of the client's functions, in order.</summary>
    public IReadOnlyList<ToolCall> Calls => (IReadOnlyList<ToolCall>?)(_calls?.Calls ?? _pieces?.Calls) ?? [];

    /// <summary>True when the answer ended by itself in calls that were the model's own choice: OpenAI calls the end of a named one <c>stop</c>.</summary>
    public bool EndedInCalls => Finish == FinishReason.Stop && Calls.Count > 0 && settings.Form.Tools?.Mode != ToolMode.Named;

    /// <summary>Mean log-probability of the tokens so far, by which <c>best_of</c> chooses.</summary>
    public double MeanLogProbability { get; private set; }

    /// <summary>Of how many tokens, the one that ended it included.</summary>
    public int Drawn { get; private set; }

    /// <summary>True when there is something to write.</summary>
    public bool HasNews => Text.Length > 0 || Thought.Length > 0 || HasCallNews || (Tokens.Count > 0 && (settings.Trace || Finish != FinishReason.None));

    /// <summary>The text of the newest of <see cref="Parts"/>.</summary>
    internal string PartText => _parts!.Text;

    /// <summary>Clients expect reasoning before the text, so only that of the first part is shown.</summary>
    private ThoughtReader? Shown => _parts is { Current: > 0 } ? _firstThoughts : _thoughts;

    /// <summary>Only for tokens with ids.</summary>
    private ITokenizer Writer => (_parts?.Tokenizer ?? tokenizer)!;

    /// <summary>Once the text has stopped. A <see cref="LineLimit"/> counts as a limit, as in llama-server.</summary>
    private FinishReason TextFinish => _text.StoppedBy is null ? FinishReason.Length : FinishReason.Stop;

    private bool HasCallNews
    {
        get
        {
            if ((_calls?.Calls ?? _pieces?.Calls) is { } calls)
                foreach (var call in calls)
                    if (call.HasNews)
                        return true;
            return false;
        }
    }

    /// <summary>What the token loop has said last; null before that, and for another server's answer.</summary>
    public TokenEvent? Newest { get; internal set; }

    /// <summary>Between <see cref="Hold"/> and <see cref="Release"/>. Nobody reads it, so it can take tokens back.</summary>
    internal bool IsHeld { get; private set; }

    /// <summary>The source sets it for another server's answer.</summary>
    internal ThoughtPhase ThoughtPhase
    {
        get => _thoughts is null ? field : !_thoughts.IsOver ? ThoughtPhase.Open : _thoughts.HasText ? ThoughtPhase.Ended : ThoughtPhase.Skipped;
        set;
    }

    /// <summary>A thought of so many tokens is ended for the model; null: none is. A token loop tells its own limit only to a held choice.</summary>
    internal int? ThoughtBudget { get; set; } = settings.Form.ThoughtBudget;

    /// <summary>Before its first piece.</summary>
    internal void Hold() => (IsHeld, _added) = (true, _added ?? []);

    /// <summary>A stream's choice begins again, and has one more of its pieces after each step. Any other stays as it is.</summary>
    internal IEnumerable<CompletionChoice> Release()
    {
        IsHeld = false;
        if (!settings.Stream)
            yield break;
        var (pieces, finish) = (_added!, Finish);
        _added = [];
        Restart();
        _added = settings.TakesBack ? _added : null;
        foreach (var (i, piece) in pieces.Index())
        {
            Add(piece);
            (Newest, Finish) = (piece.Text is null ? piece.Event : null, i == pieces.Count - 1 ? finish : Finish);
            yield return this;
        }
    }

    /// <summary>Takes over what the client knows from the router that began the answer.</summary>
    public void Restore(IEnumerable<string> callIds, int cachedTokens)
    {
        CachedTokens = Math.Max(CachedTokens, cachedTokens);
        foreach (var (call, id) in Calls.Zip(callIds))
            call.Id = id;
    }

    /// <summary>Takes in the next piece; after <see cref="Finish"/> is set nothing more may come.</summary>
    internal void Add(in AnswerPiece piece)
    {
        _added?.Add(piece);
        if (settings.MaxTime is { } limit)
            _text.Lines!.IsLate = time.GetElapsedTime(_firstAt ??= time.GetTimestamp()) > limit;
        TakeIn(piece);
    }

    /// <summary>The next tokens are of another part. A stop string in the gap between two parts sets <see cref="Finish"/>.</summary>
    internal void BeginPart(WrittenPart part, AnswerRun run)
    {
        PartFamily = run.Model.Pool.Family;
        var gap = settings.Trace ? new TokenTrace(0, [], "gap", run.Routing.Current) : null;
        Enter((_parts ??= new()).Add(new(part, _added?.Count ?? 0, run.Model.Tokenizer, run.Plan.Reasoning, gap)));
    }

    /// <summary>Becomes what it would be without its newest tokens, which <see cref="CompletionSettings.TakesBack"/> allows.</summary>
    internal void TakeBack(int tokens)
    {
        // What was ready has been written, or nothing of it: so the reader has too much by the difference of both texts.
        var before = _isWritten ? Restart() : default;
        _added!.RemoveRange(_added.Count - tokens, tokens);
        var after = Restart();
        if (!_isWritten)
            return;
        var written = Math.Min(_taken, _added.Count);
        var pending = _list ? Tokens[^(_added.Count - written)..] : [];
        Forget();
        Tokens.AddRange(pending);
        _withdrawal = new(before.Text - after.Text, before.Thought - after.Thought, _list ? _taken - written : 0,
        [
            .. before.Calls.Select((characters, i) => i < after.Calls.Length ? new WithdrawnCall(i, characters - after.Calls[i], false) : new(i, characters, true))
                .Where(static call => call.IsWhole || call.Characters > 0),
        ]);
        _taken = written;
    }

    /// <summary>What the reader has to drop before it gets anything else; null when it has nothing too much.</summary>
    internal Withdrawal? TakeWithdrawal()
    {
        var withdrawal = _withdrawal;
        _withdrawal = null;
        return withdrawal;
    }

    /// <summary>Reads all tokens again. Gives the characters of its text, thought and calls.</summary>
    private (int Text, int Thought, int[] Calls) Restart()
    {
        (_text, _thoughts, _calls, _offset) = (TextOf(settings), ThoughtsOf(settings, thoughts), CallsOf(settings, tokenizer, thoughts), 0);
        (_counted, Drawn, MeanLogProbability, Finish, _isInlineOpen, _pieces) = (0, 0, 0, FinishReason.None, false, null);
        Tokens.Clear();
        if (_echo is var (text, prompt, scores))
            Echo(text, prompt, scores);
        _parts?.Rewind();
        for (var i = 0; i <= _added!.Count; i++)
        {
            while (_parts?.NextAt(i) is { } part)
                Enter(part);
            if (i < _added.Count)
                TakeIn(_added[i]);
        }
        return (Characters(Text), Characters(Thought), [.. Calls.Select(static call => Characters(call.Arguments))]);
    }

    private void Enter(PartLog.Entry part)
    {
        if (_parts!.Current > 0)
        {
            if (_thoughts is { IsOver: false })
                ReadCounted(_thoughts.Finish());
            _firstThoughts = _parts.Current == 1 ? _thoughts : _firstThoughts;
            // The gap is listed as tokens that nobody chose, so that the listed tokens still spell the text.
            foreach (var token in part.GapTokens())
            {
                if (_list)
                    Tokens.Add(token with { TextOffset = _offset });
                ReadCounted(token.Bytes);
            }
        }
        _thoughts = ThoughtsOf(settings, part.Thoughts);
        _parts.Begin(_offset);
        if (!_text.Stopped)
            return;
        Finish = TextFinish;
        _text.Finish();
    }

    private void TakeIn(in AnswerPiece next)
    {
        var token = next.Event;
        if (!float.IsNaN(token.LogProbability))
            MeanLogProbability += (token.LogProbability - MeanLogProbability) / ++Drawn;
        if (_list)
            Tokens.Add(new(token, _offset) { Tokenizer = Writer, Spelled = next.Listed, IsThought = float.IsNaN(token.LogProbability) });
        if (token.Finish != FinishReason.Stop)
        {
            _counted++;
            var piece = next.Text is { } text ? (_pieces ??= new(settings.Form.Tools)).Read(next.Kind, text, _parts is not { Current: > 0 })
                : _thoughts is { IsOver: false } ? BehindThought(_thoughts.Append(token.Token))
                : _spelling is null ? Piece(token.Token)
                : _spelling.Spell(token.Token);
            ReadCounted(piece);
            _parts?.Append(piece, _offset);
        }
        if (token.Finish != FinishReason.None && _thoughts is { IsOver: false })
            Read(BehindThought(_thoughts.Finish()));
        if (token.Finish != FinishReason.None && _calls is not null)
            _text.Append(_calls.Finish());
        Finish = _text.Stopped ? TextFinish : token.Finish;
        if (Finish == FinishReason.Stop && _thoughts is { IsInside: true })
            Finish = FinishReason.Length;   // there is no answer yet
        if (Finish != FinishReason.None)
            _text.Finish();
    }

    /// <summary>Puts the prompt before the answer.</summary>
    /// <param name="scores">Log-probabilities of its tokens, where they are listed.</param>
    internal void Echo(string text, int[] prompt, float[]? scores)
    {
        _echo = (text, prompt, scores);
        _text.Begin(Encoding.UTF8.GetBytes(text));
        for (var i = 0; i < prompt.Length; i++)
        {
            if (scores is not null)
                Tokens.Add(new(new(prompt[i], scores[i], FinishReason.None), _offset) { Tokenizer = tokenizer });
            _offset += tokenizer!.Piece(prompt[i]) is { IsEmpty: false } piece ? Characters(piece) : WrittenOut(i);
        }

        // A control token has a place in the text only if the client wrote it. The tokenizer may have added the first.
        int WrittenOut(int i) => tokenizer!.DecodeWhole([prompt[i]]) is var name && (i > 0 ? text.Contains(name, StringComparison.Ordinal)
            : text.StartsWith(name, StringComparison.Ordinal) && prompt.ElementAtOrDefault(1) != prompt[0]) ? name.Length : 0;
    }

    /// <summary>Ends an answer that was to have no tokens, or of which an earlier part was cut off.</summary>
    internal void EndCut() => Finish = FinishReason.Length;

    /// <summary>What is ready has been written.</summary>
    internal void Take()
    {
        _isWritten = true;
        Forget();
        // These are large, and nobody asks for them again.
        for (; _taken < _added?.Count; _taken++)
            _added[_taken] = _added[_taken] with { Event = _added[_taken].Event with { Top = null, Trace = null }, Listed = null };
    }

    private void Forget()
    {
        foreach (var call in Calls)
            call.Take();
        _text.Take();
        Shown?.Take();
        _pieces?.Take();
        Tokens.Clear();
    }

    private static TextAssembler TextOf(CompletionSettings settings) => new(settings.Stops, settings.KeepsStop)
    {
        Lines = settings is { MinIndent: 0, MaxTime: null } ? null : new(settings.MinIndent),
    };

    private static ThoughtReader? ThoughtsOf(CompletionSettings settings, ThoughtStart? start) => start is null ? null : new(start, keepsMarks: settings.Form.Tools is not null);

    /// <summary>Beside a schema the answer is a call from its first byte on, or never: its strings may hold the mark.</summary>
    private static ToolCallFinder? CallsOf(CompletionSettings settings, ITokenizer? tokenizer, ThoughtStart? start) =>
        settings.Form.Tools is { } tools && tokenizer is not null
            ? new(tools, CallMarkup.Of(tokenizer), isFirst: settings.Form.Grammar is not null, mayThink: start is not null)
            : null;

    /// <summary>Marks the newest token as one of the thought where it gave the answer nothing. If the answer begins without a thought, all were the answer's.</summary>
    private ReadOnlySpan<byte> BehindThought(ReadOnlySpan<byte> piece)
    {
        if (settings.InlinesReasoning)
            Inline(_thoughts!);
        if (!_list)
            return piece;
        if (piece.IsEmpty && !_thoughts!.IsOver)
            Tokens[^1] = Tokens[^1] with { IsThought = Tokens[^1].Event.Finish != FinishReason.Stop };
        else if (_thoughts!.FoundNone)
            for (var i = 0; i < Tokens.Count; i++)
                Tokens[i] = Tokens[i] with { IsThought = false };
        return piece;
    }

    /// <summary>Moves new reasoning into the text. Calls are not looked for in it.</summary>
    private void Inline(ThoughtReader reader)
    {
        var hasBegun = _isInlineOpen || !reader.Text.IsEmpty;
        if (hasBegun && !_isInlineOpen)
            Write(Encoding.UTF8.GetBytes(Writer.Thoughts!.Opening + "\n"));
        Write(reader.Text);
        reader.Take();
        _isInlineOpen = hasBegun && reader.IsInside;
        if (hasBegun && !_isInlineOpen)
            Write(Encoding.UTF8.GetBytes($"\n{Writer.Thoughts!.Closing}{Writer.Thoughts.Answer}\n\n"));

        void Write(ReadOnlySpan<byte> text)
        {
            _text.Append(text);
            _offset += Characters(text);
        }
    }

    private ReadOnlySpan<byte> Piece(int token) =>
        settings.ShowsControlTokens && Writer.Piece(token).IsEmpty ? Encoding.UTF8.GetBytes(Writer.DecodeWhole([token])) : Writer.Piece(token);

    private void ReadCounted(ReadOnlySpan<byte> piece)
    {
        Read(piece);
        if (_list || _parts is not null)
            _offset += Characters(piece);
    }

    private void Read(ReadOnlySpan<byte> piece) => _text.Append(_calls is null ? piece : _calls.Append(piece));

    private static int Characters(ReadOnlySpan<byte> utf8)
    {
        var count = 0;
        foreach (var b in utf8)
            if ((b & 0xC0) != 0x80 && b < TokenSpelling.FirstControl)
                count++;
        return count;
    }
}
