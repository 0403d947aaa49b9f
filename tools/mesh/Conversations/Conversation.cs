using Mesh.Tool.Chat;

namespace Mesh.Tool.Conversations;

/// <summary>The turns that the model is reminded of. A turn is a question with its answer, which has several messages if tools were called.</summary>
internal sealed class Conversation(string? system)
{
    private readonly List<(Message Question, Message[] Answer)> _turns = [];

    public bool IsEmpty => _turns.Count == 0;

    public int Count => _turns.Count;

    /// <summary>Also one that got no answer.</summary>
    public Message? LastQuestion { get; set; }

    public void Add(Message question, Message[] answer) => _turns.Add((question, answer));

    public void DropOldest() => _turns.RemoveAt(0);

    public void Clear()
    {
        _turns.Clear();
        LastQuestion = null;
    }

    /// <summary>Replaces the answer to the last question, or the model would repeat it.</summary>
    public void Correct(string answer)
    {
        if (_turns is [.., var (question, _)] && ReferenceEquals(question, LastQuestion))
            _turns[^1] = (question, [new("assistant", answer)]);
    }

    /// <summary>The system prompt and the turns.</summary>
    public Message[] Messages =>
    [
        .. string.IsNullOrEmpty(system) ? [] : new Message[] { new("system", system) },
        .. _turns.SelectMany(turn => turn.Answer.Prepend(turn.Question)),
    ];

    public Message[] With(Message question) => [.. Messages, question];

    /// <summary>The same as if there were no turns.</summary>
    public Message[] Alone(Message question) => new Conversation(system).With(question);
}
