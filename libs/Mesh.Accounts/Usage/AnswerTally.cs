using Mesh.Accounts.Usage.Storage;
using Mesh.Serving.Answers;

namespace Mesh.Accounts.Usage;

/// <summary>The tokens of one request for text, with all members of a consensus or samples of a race. It reads them when asked, so a token costs nothing more.</summary>
/// <param name="promptBytes">The size of the prompt, for another server, which tells its tokens only at the end of an answer.</param>
public sealed class AnswerTally(long promptBytes) : IAnswerObserver
{
    /// <summary>Usual for English text.</summary>
    public const int BytesPerToken = 4;

    private readonly HashSet<Completion> _completions = [];
    private int _prepaid;

    public long PromptBytes => promptBytes;

    public string Model { get; set; } = "";

    /// <summary>It is a later round of a request that has been counted.</summary>
    public bool IsLaterRound { get; init; }

    /// <summary>Gives the tokens of the prompt that were paid for when it was read ahead. It is called once, when the answer starts.</summary>
    public Func<Completion, int>? TakePrepaid { get; init; }

    /// <summary>The client got an error. Then the prompt counts only if some of the answer was written.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Before, an estimated prompt counts only once the answer has begun. The server may still refuse it.</summary>
    public bool HasEnded { get; set; }

    public void OnStart(Completion completion)
    {
        lock (_completions)
            if (_completions.Add(completion) && _completions.Count == 1)
                _prepaid = TakePrepaid?.Invoke(completion) ?? 0;
    }

    public IChoiceObserver? Observe(Completion completion, CompletionChoice choice)
    {
        OnStart(completion);
        return null;
    }

    public (string Model, Counts Counts) Read()
    {
        lock (_completions)
        {
            var written = _completions.Sum(one => (long)one.CompletionTokens);
            var estimate = HasEnded || written > 0 ? promptBytes / BytesPerToken : 0;
            var read = _completions.Sum(one => one.PromptTokens is > 0 and var known ? known : estimate) - _prepaid;
            return (Model, _completions.Count == 0 ? default : new(IsLaterRound ? 0 : 1, HasFailed && written == 0 ? 0 : read, written));
        }
    }
}
