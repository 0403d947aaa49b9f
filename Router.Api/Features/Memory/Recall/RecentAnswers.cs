using Mesh.Contracts.Labels;
using Mesh.Serving.Requests;
using Router.Api.Features.Memory.Storage;
using Router.Api.Http.Security;

namespace Router.Api.Features.Memory.Recall;

/// <param name="Question">Null if it cannot be a memory's question.</param>
/// <param name="IsPrivate">The answer may repeat a memory.</param>
internal sealed record RecentAnswer(string Owner, string? Question, bool IsPrivate);

/// <summary>What this router answered lately. Nothing of it is stored. Safe for concurrent use.</summary>
internal sealed class RecentAnswers
{
    private const int MaxAnswers = 8192;

    private readonly Lock _gate = new();
    private readonly BoundedMap<RecentAnswer> _answers = new(MaxAnswers);

    /// <summary>By owner and hash, the questions that got memories, and whether untrusted machines may read those.</summary>
    private readonly BoundedMap<bool> _recalled = new(MaxAnswers);

    public void Add(Caller caller, string id, string? question, bool isPrivate, IReadOnlyList<StoredMemory> used)
    {
        lock (_gate)
        {
            _answers.Set(id, new(caller.Id, question?.Length <= MemoryLimits.MaxQuestion ? question : null, isPrivate));
            if (used.Count > 0)
                _recalled.Set(caller.Id + ValueHash.Of(question!), used.All(memory => memory.UntrustedMachines));
        }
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
            if (_recalled.Values.Count == 0)
                return default;
            var keys = request.Parts.Reverse().SkipWhile(part => part.Source != PartSource.Answer).Select(part => caller.Id + part.Hash);
            bool[] allowed = [.. keys.Where(_recalled.Values.ContainsKey).Select(key => _recalled.Values[key])];
            return (allowed.Length > 0, allowed.Contains(false));
        }
    }
}
