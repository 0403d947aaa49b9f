using Mesh.Contracts.Labels;
using Mesh.Features.Memory.Storage;
using Mesh.Memory.Subjects;
using Mesh.Platform.Keys;
using Mesh.Serving.Requests;
using Mesh.Store;

namespace Mesh.Features.Memory.Recall;

/// <param name="Question">Null if it cannot be a memory's question.</param>
/// <param name="IsPrivate">The answer may repeat a memory.</param>
/// <param name="Used">The id of the first memory that its question got.</param>
public sealed record RecentAnswer(string Owner, StandaloneQuestion? Question, bool IsPrivate, string? Used);

/// <summary>What was answered lately. Routers share it, but a question's text stays in the RAM of the one that answered. Safe for concurrent use.</summary>
public sealed class RecentAnswers : IAnswerData
{
    private const int MaxAnswers = 8192;

    private static readonly JournalTopic Topic = new("private", MaxAnswers), Deletions = new("forgotten", 1024);

    private readonly SharedJournal _shared;
    private readonly Lock _gate = new();
    private readonly BoundedMap<RecentAnswer> _answers = new(MaxAnswers);
    private readonly RecalledQuestions _recalled;

    public RecentAnswers(RecalledQuestions recalled, SharedJournal shared)
    {
        (_recalled, _shared) = (recalled, shared);
        shared.Follow<Mark>(Topic, mark => Apply(mark, null));
        shared.Follow<Deletion>(Deletions, Apply);
    }

    /// <param name="used">Each has memories.</param>
    /// <param name="mayHaveMemories">Of other callers, an unknown answer counts as public, so routers need not tell each other.</param>
    public void Add(Caller caller, string id, AskedQuestion? question, bool isPrivate, Placement[] used, bool mayHaveMemories)
    {
        var standalone = question?.Standalone is { Typed.Length: <= MemoryLimits.MaxQuestion, Text.Length: <= MemoryLimits.MaxQuestion } fits ? fits : null;
        var mark = new Mark(id, caller.Id, isPrivate, Array.Find(used, one => one.Question == question)?.Memories[0].Id);
        foreach (var one in used)
            _recalled.Set(caller.Id, ValueHash.Of(one.Question.Text), one.Memories.All(memory => memory.UntrustedMachines));
        Apply(mark, standalone);
        if (isPrivate || mayHaveMemories)
            _shared.Add(Topic, mark, isUrgent: isPrivate);
    }

    /// <summary>Another caller's answer is as unknown as one that was never given.</summary>
    public RecentAnswer? Find(Caller caller, string id)
    {
        lock (_gate)
            return _answers.Values.GetValueOrDefault(id) is { } answer && answer.Owner == caller.Id ? answer : null;
    }

    /// <summary>Whether an earlier answer of the conversation may repeat a memory, and whether one of those must stay off untrusted machines.</summary>
    public (bool IsPrivate, bool StaysHome) HistoryOf(Caller caller, AnswerRequest request)
    {
        lock (_gate)
        {
            if (_recalled.IsEmpty)
                return default;
            var answered = request.Parts.Reverse().SkipWhile(part => part.Source != PartSource.Answer);
            bool[] allowed = [.. answered.Select(part => _recalled.Find(caller.Id, part.Hash)).OfType<bool>()];
            return (allowed.Length > 0, allowed.Contains(false));
        }
    }

    public Task ForgetAsync(IReadOnlyList<string> owners, IReadOnlySet<string> answers, CancellationToken cancellationToken)
    {
        foreach (var deletion in answers.Chunk(100).Select(some => new Deletion(owners, some)))
        {
            Apply(deletion);
            _shared.Add(Deletions, deletion, isUrgent: false);
        }
        return Task.CompletedTask;
    }

    /// <summary>Only the question goes. A later rating must still know whether the answer was private.</summary>
    private void Apply(Deletion deletion)
    {
        lock (_gate)
            foreach (var id in deletion.Answers)
                if (_answers.Values.GetValueOrDefault(id) is { } answer && deletion.Owners.Contains(answer.Owner))
                    _answers.Set(id, answer with { Question = null });
    }

    private void Apply(Mark mark, StandaloneQuestion? question)
    {
        lock (_gate)
        {
            // This router's own marks come back without their question.
            _answers.Set(mark.Id, new(mark.Owner, question ?? _answers.Values.GetValueOrDefault(mark.Id)?.Question, mark.IsPrivate, mark.Used));
            foreach (var (hash, isAllowed) in mark.Questions ?? [])
                _recalled.Set(mark.Owner, hash, isAllowed, isNew: false);
        }
    }

    /// <param name="Questions">Only before format 48.</param>
    private sealed record Mark(string Id, string Owner, bool IsPrivate, string? Used, Recalled[]? Questions = null);

    private sealed record Deletion(IReadOnlyList<string> Owners, string[] Answers);

    private sealed record Recalled(string Hash, bool UntrustedMachines);
}
