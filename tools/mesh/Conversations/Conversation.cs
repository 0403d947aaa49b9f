namespace Mesh.Tool.Conversations;

/// <summary>The turns that the model is reminded of. A turn is a question with its answer.</summary>
internal sealed class Conversation(string? system)
{
    private readonly Queue<(Message Question, string Answer)> _turns = new();

    public bool IsEmpty => _turns.Count == 0;

    public int Count => _turns.Count;

    public void Add(Message question, string answer) => _turns.Enqueue((question, answer));

    public void DropOldest() => _turns.Dequeue();

    public void Clear() => _turns.Clear();

    /// <summary>The system prompt, the turns and the question.</summary>
    public Message[] With(Message question) =>
    [
        .. string.IsNullOrEmpty(system) ? [] : new Message[] { new("system", system) },
        .. _turns.SelectMany(turn => new Message[] { turn.Question, new("assistant", turn.Answer) }),
        question,
    ];

    /// <summary>The same as if there were no turns.</summary>
    public Message[] Alone(Message question) => new Conversation(system).With(question);
}
