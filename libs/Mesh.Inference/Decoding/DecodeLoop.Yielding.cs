using Mesh.Contracts.Steps;

namespace Mesh.Inference.Decoding;

// How the lines of the Batch API give way. They keep their cells, and compute nothing while a person does.
internal sealed partial class DecodeLoop
{
    /// <summary>A line waits for so many tokens that another prompt is about to read.</summary>
    private const int WorthSharing = 16;

    /// <summary>Then the lines go back to their routers, whose own timeout would count as a failure of this replica.</summary>
    private static readonly TimeSpan MaxRest = TimeSpan.FromMinutes(2);

    private readonly List<StepWork> _others = [];
    private long _restingSince;
    private bool _hasHeldLine;

    /// <summary>Lines are here, and may not compute.</summary>
    private volatile bool _linesRest;

    /// <summary>Has the runner's <see cref="Precedence"/>.</summary>
    public required InferenceOptions Options { get; init; }

    /// <summary>The steps that the next batch may take.</summary>
    private List<StepWork> Ready => Stage?.Ready ?? (_linesRest ? _others : _running);

    private static bool IsLine(StepWork work) => work.Request.Scope.IsBatch;

    /// <summary>The other stages of a chain would not rest with this one.</summary>
    private bool MustRest() => Stage is null && Options.Precedence.IsWanted(Options.Time);

    /// <summary>Comes after the admission. Lines that wait there for people count too, so that the loop looks again.</summary>
    private void SetLinesAside()
    {
        if (!_linesRest)
            _restingSince = Options.Time.GetTimestamp();
        if (!(_linesRest = _hasHeldLine || (_running.Exists(IsLine) && MustRest())))
            return;
        if (Options.Time.GetElapsedTime(_restingSince) > MaxRest)
            SendLinesBack();
        _others.Clear();
        foreach (var work in _running)
            if (IsLine(work))
            {
                work.BatchCount = 0;
                OnLeft(work.Sequence!);
            }
            else
                _others.Add(work);
    }

    private void SendLinesBack()
    {
        _restingSince = Options.Time.GetTimestamp();
        for (var i = _waiting.Count - 1; i >= 0; i--)
            if (_waiting[i] is var work && IsLine(work))
            {
                _waiting.RemoveAt(i);
                work.Complete(StepStatus.Busy);
            }
        while (TryDisplaceLine())
        {
        }
    }

    /// <summary>Frees a sequence and its cells for a person.</summary>
    private bool TryDisplaceLine()
    {
        if (_sequences.FindLine() is not { } line)
            return false;
        Displace(line);
        return true;
    }

    /// <summary>Whether a line's step must wait: for people, or for another line to read the beginning that they have in common.</summary>
    private bool MustWait(StepRequest line)
    {
        if (MustRest())
        {
            // No batch is to wait for its next step.
            if (_sequences.Look(line.Session) is { } sequence)
                OnLeft(sequence);
            return _hasHeldLine = true;
        }
        if (line.Position > 0 || !_sequences.SharesPrefixes)
            return false;
        foreach (var other in _running)
            if (other.Request is { Position: 0 } prompt && prompt.Scope == line.Scope
                && prompt.Tokens.CommonPrefixLength(line.Tokens) - other.Next >= WorthSharing)
                return true;
        return false;
    }
}
