using Mesh.Contracts.Labels;
using Mesh.Store;

namespace Mesh.Features.Memory.Recall;

/// <param name="Key">A hash of the owner and of the question's hash.</param>
/// <param name="IsAllowed">Untrusted machines may read its memories.</param>
public sealed record RecalledQuestion(string Key, bool IsAllowed);

/// <summary>
/// The newest questions that got memories. An answer can repeat a memory after a restart and after its deletion, so they are in the journal.
/// Safe for concurrent use.
/// </summary>
public sealed class RecalledQuestions
{
    public const int MaxQuestions = 8192;

    public static readonly JournalTopic Topic = new("recalled", MaxQuestions);

    private readonly BoundedMap<bool> _known = new(MaxQuestions);
    private readonly SharedJournal _journal;

    public RecalledQuestions(SharedJournal journal) => (_journal = journal).Follow<RecalledQuestion>(Topic, Apply);

    public bool IsEmpty => _known.Values.Count == 0;

    /// <returns>Whether untrusted machines may read its memories. Null: it got none.</returns>
    public bool? Find(string owner, string hash)
    {
        lock (_known)
            return _known.Values.TryGetValue(ValueHash.Of(owner + hash), out var isAllowed) ? isAllowed : null;
    }

    /// <param name="isNew">False: the journal has it in another entry.</param>
    public void Set(string owner, string hash, bool isAllowed, bool isNew = true)
    {
        if (Find(owner, hash) == isAllowed)
            return;
        var question = new RecalledQuestion(ValueHash.Of(owner + hash), isAllowed);
        Apply(question);
        if (isNew)
            _journal.Add(Topic, question, isUrgent: true);
    }

    private void Apply(RecalledQuestion question)
    {
        lock (_known)
            _known.Set(question.Key, question.IsAllowed);
    }
}
