using System.Text.RegularExpressions;
using Mesh.Features.Memory.Storage;
using Mesh.Memory.Subjects;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Mesh.Features.Memory.Recall;

/// <summary>A question of a request. Memories go directly before it, so all that is earlier stays in the prompt cache.</summary>
/// <param name="Position">The index of its turn, or of its first character in a plain prompt.</param>
public sealed partial record AskedQuestion(string Text, int Position, StandaloneQuestion Standalone)
{
    /// <summary>Only this end of a plain prompt is searched for its question.</summary>
    private const int MaxTail = 8192;

    /// <summary>Characters. A longer correction would take too much of the context twice.</summary>
    private const int MaxRepeated = 300;

    /// <summary>So many user turns without a question are passed over in the search for the last one.</summary>
    private const int MaxSkipped = 256;

    /// <summary>An override allows its text once, so that text is neither kept nor asked a second time.</summary>
    public static bool AllowsMemories(AnswerRequest request) => request.Settings is not ({ Echo: true } or { MaxTokens: 0 } or { Labels.Override: not null });

    /// <summary>Null where a memory would falsify the result: scores, echoes, token ids, infill, several prompts, and questions about an image.</summary>
    public static AskedQuestion? Of(AnswerRequest request) => request switch
    {
        _ when !AllowsMemories(request) => null,
        { Input: AnswerInput.Chat chat } => Of(chat.Turns),
        { Settings: { LogProbabilities: not null, ListsUnasked: false } } => null,
        { Input: AnswerInput.Text { Texts: [{ Parts: [({ } prompt, _)], Images: [] }] } } => Of(prompt),
        _ => null,
    };

    /// <summary>Null if that user turn is no question, or has an image or a file.</summary>
    public static AskedQuestion? At(IReadOnlyList<ChatTurn> turns, int position)
    {
        if (IsRemark(turns, position) || turns[position] is not { Images: [], WithoutFiles: null }
            || string.IsNullOrWhiteSpace(turns[position].Content))
            return null;
        var earlier = turns.Take(position).Where(turn => turn is { Role: "user" or "assistant", Calls.Count: 0 });
        return new(turns[position].Content, position,
            new(turns[position].Content, earlier.Select(turn => (turn.Role == "user", turn.WithoutFiles ?? turn.Content))));
    }

    /// <summary>It moves the later questions, so those get their memories first.</summary>
    /// <param name="memories">The nearest first. That one stands last, because a small model mostly follows what it has read last.</param>
    public AnswerRequest AddTo(AnswerRequest request, IReadOnlyList<StoredMemory> memories) => request with
    {
        Input = request.Input is AnswerInput.Chat chat ? AddTo(chat, memories) : AddTo((AnswerInput.Text)request.Input, memories),
        // They come first, because a short answer's label is remembered with the last part.
        Parts = [.. memories.Select(memory => RequestPart.Of(PartSource.People, memory.Correction, memory.Label)), .. request.Parts],
        Added = new(request.Added?.Original ?? request.Input,
            [.. memories.SelectMany(memory => new[] { memory.Question, memory.Correction }), .. request.Added?.Texts ?? []]),
    };

    private AnswerInput.Chat AddTo(AnswerInput.Chat chat, IReadOnlyList<StoredMemory> memories)
    {
        var asked = chat.Turns[Position];
        var added = memories.Reverse().SelectMany((memory, i) =>
            new ChatTurn[] { new("user", UserTurnOf(memory)) { IsMore = i == 0 && asked.IsMore }, new("assistant", memory.Correction) });
        return chat with { Turns = [.. chat.Turns.Take(Position), .. added, asked with { IsMore = false }, .. chat.Turns.Skip(Position + 1)] };
    }

    private AnswerInput.Text AddTo(AnswerInput.Text text, IReadOnlyList<StoredMemory> memories)
    {
        var prompt = text.Texts[0].ToText();
        // Between "Q: " and "A:", a memory is written in the same way.
        var asks = Array.Find(["Q: ", "Question: ", "User: "], name => prompt.AsSpan(0, Position).EndsWith(name));
        var answers = asks is null ? null : prompt[(Position + Text.Length)..].Trim() + " ";
        var added = string.Concat(memories.Reverse().Select(memory => $"{memory.Question}\n{answers}{memory.Correction}\n\n{asks}"));
        return text with { Texts = [text.Texts[0] with { Parts = [(prompt.Insert(Position, added), 0)] }] };
    }

    /// <summary>A small model follows a correction more often if the user has said it too.</summary>
    private static string UserTurnOf(StoredMemory memory) => memory.Correction.Length <= MaxRepeated ? $"{memory.Question}\n{memory.Correction}" : memory.Question;

    /// <summary>The last user turn that is no remark. It stays the same through rounds of tool calls.</summary>
    private static AskedQuestion? Of(IReadOnlyList<ChatTurn> turns) => Enumerable.Range(0, turns.Count).Reverse().Where(i => turns[i].Role == "user")
        .Take(MaxSkipped).Where(i => !IsRemark(turns, i)).Select(i => At(turns, i)).FirstOrDefault();

    /// <summary>It stands between a call and its result, or the client has added it behind a question or a result.</summary>
    private static bool IsRemark(IReadOnlyList<ChatTurn> turns, int at) => turns.ElementAtOrDefault(at + 1)?.Role == "tool"
        || (at > 0 && turns[at - 1].Role is "user" or "tool" && turns[at].Images.Count == 0 && Envelope.Remove(turns[at].Content) is "");

    /// <summary>The last paragraph that the client has not added.</summary>
    private static AskedQuestion? Of(string prompt)
    {
        var (offset, last) = (Math.Max(0, prompt.Length - MaxTail), default((string, int)?));
        var tail = prompt.AsSpan(offset);
        foreach (var range in Separator().EnumerateSplits(tail))
            if (tail[range].TrimStart() is { IsEmpty: false } text && (offset == 0 || range.Start.Value > 0) && Envelope.Remove($"{text}") is not "")
                last = (text.TrimEnd().ToString(), offset + range.End.Value - text.Length);
        return last is var (question, position) ? new(question, position, new(question, [])) : null;
    }

    /// <summary>A blank line, or the markup and the speakers' names of a conversation that the client has written out.</summary>
    [GeneratedRegex(@"\n\r?\n|<(?:[|｜][^<>\s]{1,40}|\w{1,9}_of_turn|/?s|/?think)>(?:user|assistant|model)?|\[/?INST\]|(?m:^)(?:Q|A|Question|Answer|User|Assistant):")]
    private static partial Regex Separator();
}
