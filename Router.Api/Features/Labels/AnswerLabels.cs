using Mesh.Contracts.Labels;
using Mesh.Serving.Requests;

namespace Router.Api.Features.Labels;

/// <summary>What is known of a value.</summary>
/// <param name="Reason">Why it is quarantined; null: it is not.</param>
internal readonly record struct KnownLabel(Label Label, string? Reason = null);

/// <summary>
/// Remembers the labels of answers by hashes, never their texts, and which values are quarantined. Bounded; kept over a restart where the router has a data folder.
/// Calls may come at the same time.
/// </summary>
internal sealed class AnswerLabels : IValueQuarantine, IKnownLabels
{
    /// <summary>Answers that are remembered.</summary>
    public const int MostAnswers = 16_384;

    /// <summary>Quarantined values that are; answers do not crowd them out.</summary>
    public const int MostQuarantined = 4096;
    private const int MostReason = 2000;

    /// <summary>Shorter answers are given to many questions: one of them says nothing of the others.</summary>
    private const int Telling = 64;

    private readonly Lock _gate = new();
    private readonly BoundedMap<IReadOnlyList<string>> _answers = new(MostAnswers);
    private readonly BoundedMap<Label> _labels = new(MostAnswers);
    private readonly BoundedMap<string> _quarantined = new(MostQuarantined);
    private readonly LabelJournal _journal;

    public AnswerLabels(LabelJournal journal)
    {
        _journal = journal;
        foreach (var record in journal.Read())
            Apply(record);
    }

    /// <summary>What an answer is remembered by: its hash, for a short one together with that of what it answers.</summary>
    /// <param name="before">The last value before it that is no answer; null: there is none.</param>
    public static string KeyOf(string hash, long length, string? before) => length >= Telling || before is null ? hash : ValueHash.Of($"{before}/{hash}");

    public bool Quarantine(string value, string reason)
    {
        lock (_gate)
        {
            if ((ValueHash.IsHash(value) ? [value] : _answers.Values.GetValueOrDefault(value)) is not { } keys)
                return false;
            Record(new(null, keys, Label.Quarantined, reason.Length <= MostReason ? reason : reason[..MostReason]));
            return true;
        }
    }

    /// <param name="keys">See <see cref="KeyOf"/>.</param>
    public void Remember(string completion, IReadOnlyList<string> keys, KnownLabel known)
    {
        lock (_gate)
            Record(new(completion, keys, known.Label, known.Reason));
    }

    /// <summary>Of a value; null: nothing is known of it.</summary>
    public KnownLabel? Find(string key)
    {
        lock (_gate)
            return _quarantined.Values.TryGetValue(key, out var reason) ? new(Label.Quarantined, reason) : _labels.Values.TryGetValue(key, out var label) ? new(label) : null;
    }

    /// <summary>The worst of a completion's answers; null: it is not remembered.</summary>
    public KnownLabel? Of(string completion)
    {
        lock (_gate)
            return _answers.Values.TryGetValue(completion, out var keys)
                ? keys.Select(Find).OfType<KnownLabel>().Append(new(Label.Derived)).MaxBy(known => known.Label)
                : null;
    }

    public Label OfExchange(string question, string answer)
    {
        var (asked, given) = (ValueHash.Of(question), RequestPart.Of(PartSource.Answer, answer));
        return new[] { asked, given.Hash, KeyOf(given.Hash, given.Length, asked) }.Max(key => Find(key)?.Label ?? Label.Trusted);
    }

    public bool IsTainted(string completion) => Of(completion)?.Label.IsTainted() == true;

    private void Record(LabelRecord record)
    {
        Apply(record);
        _journal.Append(record, () => _quarantined.Values.Select(q => new LabelRecord(null, [q.Key], Label.Quarantined, q.Value)));
    }

    private void Apply(LabelRecord record)
    {
        if (record.Completion is { } completion)
            _answers.Set(completion, record.Keys);
        foreach (var key in record.Keys)
            if (record.Label == Label.Quarantined)
                _quarantined.Set(key, record.Reason ?? "");
            else if (record.Label > Label.Derived)   // what is not remembered is derived
                _labels.Set(key, record.Label);
    }
}
