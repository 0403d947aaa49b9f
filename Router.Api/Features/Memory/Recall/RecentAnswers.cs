using Mesh.Contracts.Labels;
using Mesh.Memory.Subjects;
using Mesh.Serving.Requests;
using Router.Api.Features.Memory.Storage;
using Router.Api.Http.Security;

namespace Router.Api.Features.Memory.Recall;

/// <param name="Question">Null if it cannot be a memory's question.</param>
/// <param name="IsPrivate">The answer may repeat a memory.</param>
/// <param name="Used">The id of the first memory that its question got.</param>
internal sealed record RecentAnswer(string Owner, StandaloneQuestion? Question, bool IsPrivate, string? Used);

/// <summary>What this router answered lately. Nothing of it is stored. Safe for concurrent use.</summary>
internal sealed class RecentAnswers
{
    private const int MaxAnswers = 8192;

    private readonly Lock _gate = new();
    private readonly BoundedMap<RecentAnswer> _answers = new(MaxAnswers);

    /// <summary>By owner and hash, the questions that got memories, and whether untrusted machines may read those.</summary>
    private readonly BoundedMap<bool> _recalled = new(MaxAnswers);

    /// <param name="used">Each has memories.</param>
    public void Add(Caller caller, string id, AskedQuestion? question, bool isPrivate, Placement[] used)
    {
        var standalone = question?.Standalone is { Typed.Length: <= MemoryLimits.MaxQuestion, Text.Length: <= MemoryLimits.MaxQuestion } fits ? fits : null;
        lock (_gate)
        {
            _answers.Set(id, new(caller.Id, standalone, isPrivate, Array.Find(used, one => one.Question == question)?.Memories[0].Id));
            foreach (var (asked, memories, _) in used)
                _recalled.Set(caller.Id + ValueHash.Of(asked.Text), memories.All(memory => memory.UntrustedMachines));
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
