using System.Text.RegularExpressions;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Router.Api.Features.Memory.Storage;

namespace Router.Api.Features.Memory.Recall;

/// <summary>The question of a request. Memories go directly before it, so all that is earlier stays in the prompt cache.</summary>
/// <param name="Position">The index of its turn, or of its first character in a plain prompt.</param>
internal sealed partial record AskedQuestion(string Text, int Position)
{
    /// <summary>Only this end of a plain prompt is searched for its question.</summary>
    private const int MaxTail = 8192;

    /// <summary>Characters. A longer correction would take too much of the context twice.</summary>
    private const int MaxRepeated = 300;

    /// <summary>Null where a memory would falsify the result: scores, echoes, token ids, infill, several prompts, and questions about an image.</summary>
    public static AskedQuestion? Of(AnswerRequest request) => request switch
    {
        // An override allows its text once, so that text is neither kept nor asked a second time.
        { Settings: { Echo: true } or { MaxTokens: 0 } or { Labels.Override: not null } } => null,
        { Input: AnswerInput.Chat chat } => Of(chat.Turns),
        { Settings: { LogProbabilities: not null, ListsUnasked: false } } => null,
        { Input: AnswerInput.Text { Texts: [{ Parts: [({ } prompt, _)], Images: [] }] } } => Of(prompt),
        _ => null,
    };

    public AnswerRequest AddTo(AnswerRequest request, IReadOnlyList<StoredMemory> memories) => request with
    {
        Input = request.Input is AnswerInput.Chat chat ? AddTo(chat, memories) : AddTo((AnswerInput.Text)request.Input, memories),
        // They come first, because a short answer's label is remembered with the last part.
        Parts = [.. memories.Select(memory => RequestPart.Of(PartSource.People, memory.Correction, memory.Label)), .. request.Parts],
        Added = new(request.Input, [.. memories.SelectMany(memory => new[] { memory.Question, memory.Correction })]),
        IsPrivate = true,
        PublicStart = request.IsPrivate ? request.PublicStart : PrivateCache.Before(request.Input, Position),
    };

    private AnswerInput.Chat AddTo(AnswerInput.Chat chat, IReadOnlyList<StoredMemory> memories)
    {
        var asked = chat.Turns[Position];
        var added = memories.SelectMany((memory, i) => new ChatTurn[] { new("user", UserTurnOf(memory)) { IsMore = i == 0 && asked.IsMore }, new("assistant", memory.Correction) });
        return chat with { Turns = [.. chat.Turns.Take(Position), .. added, asked with { IsMore = false }, .. chat.Turns.Skip(Position + 1)] };
    }

    private AnswerInput.Text AddTo(AnswerInput.Text text, IReadOnlyList<StoredMemory> memories)
    {
        var prompt = text.Texts[0].ToText();
        // Between "Q: " and "A:", a memory is written in the same way.
        var asks = Array.Find(["Q: ", "Question: ", "User: "], name => prompt.AsSpan(0, Position).EndsWith(name));
        var answers = asks is null ? null : prompt[(Position + Text.Length)..].Trim() + " ";
        var added = string.Concat(memories.Select(memory => $"{memory.Question}\n{answers}{memory.Correction}\n\n{asks}"));
        return text with { Texts = [text.Texts[0] with { Parts = [(prompt.Insert(Position, added), 0)] }] };
    }

    /// <summary>A small model follows a correction more often if the user has said it too.</summary>
    private static string UserTurnOf(StoredMemory memory) => memory.Correction.Length <= MaxRepeated ? $"{memory.Question}\n{memory.Correction}" : memory.Question;

    /// <summary>The last user turn. It stays the same through rounds of tool calls. A remark between a call and its result is no question.</summary>
    private static AskedQuestion? Of(IReadOnlyList<ChatTurn> turns)
    {
        for (var i = turns.Count - 1; i >= 0; i--)
            if (turns[i].Role == "user" && turns.ElementAtOrDefault(i + 1)?.Role != "tool")
                return turns[i].Images.Count > 0 || string.IsNullOrWhiteSpace(turns[i].Content) ? null : new(turns[i].Content, i);
        return null;
    }

    /// <summary>The last paragraph.</summary>
    private static AskedQuestion? Of(string prompt)
    {
        var (offset, last) = (Math.Max(0, prompt.Length - MaxTail), default(AskedQuestion));
        var tail = prompt.AsSpan(offset);
        foreach (var range in Separator().EnumerateSplits(tail))
            if (tail[range].TrimStart() is { IsEmpty: false } text && (offset == 0 || range.Start.Value > 0))
                last = new(text.TrimEnd().ToString(), offset + range.End.Value - text.Length);
        return last;
    }

    /// <summary>A blank line, or the markup and the speakers' names of a conversation that the client has written out.</summary>
    [GeneratedRegex(@"\n\r?\n|<(?:[|｜][^<>\s]{1,40}|\w{1,9}_of_turn|/?s|/?think)>(?:user|assistant|model)?|\[/?INST\]|(?m:^)(?:Q|A|Question|Answer|User|Assistant):")]
    private static partial Regex Separator();
}
