using Mesh.Contracts.Labels;
using Mesh.Serving.Requests;
using Mesh.Store;

namespace Mesh.Features.Labels;

/// <param name="Completion">Whose answers they are; null: a quarantine.</param>
/// <param name="Keys">Of the values.</param>
/// <param name="Reason">Of a quarantine.</param>
public sealed record LabelRecord(string? Completion, IReadOnlyList<string> Keys, Label Label, string? Reason);

/// <summary>What is known of a value.</summary>
/// <param name="Reason">Why it is quarantined; null: it is not.</param>
public readonly record struct KnownLabel(Label Label, string? Reason = null);

/// <summary>
/// Remembers the labels of answers by hashes, never their texts, and which values are quarantined. Bounded, and kept in the journal.
/// Calls may come at the same time.
/// </summary>
public sealed class AnswerLabels : IValueQuarantine, IKnownLabels
{
    /// <summary>Answers that are remembered.</summary>
    public const int MaxAnswers = 16_384;

    /// <summary>Quarantined values that are; answers do not crowd them out.</summary>
    public const int MaxQuarantined = 4096;
    private const int MaxReason = 2000;

    /// <summary>Shorter answers are given to many questions: one of them says nothing of the others.</summary>
    private const int Telling = 64;

    private static readonly JournalTopic Labelled = new("labels", MaxAnswers), Blocked = new("blocked", MaxQuarantined);

    private readonly Lock _gate = new();
    private readonly BoundedMap<IReadOnlyList<string>> _answers = new(MaxAnswers);
    private readonly BoundedMap<Label> _labels = new(MaxAnswers);
    private readonly BoundedMap<string> _quarantined = new(MaxQuarantined);
    private readonly SharedJournal _shared;

    /// <summary>The keys of all routers' answers.</summary>
    private readonly BoundedMap<bool> _heard = new(MaxAnswers);

    public AnswerLabels(SharedJournal shared)
    {
        _shared = shared;
        shared.Follow<LabelRecord>(Labelled, Apply);
        shared.Follow<LabelRecord>(Blocked, Apply);
    }

    public static JournalTopic TopicOf(LabelRecord record) => record.Label == Label.Quarantined ? Blocked : Labelled;

    /// <summary>What an answer is remembered by: its hash, for a short one together with that of what it answers.</summary>
    /// <param name="before">The last value before it that is no answer; null: there is none.</param>
    public static string KeyOf(string hash, long length, string? before) => length >= Telling || before is null ? hash : ValueHash.Of($"{before}/{hash}");

    public bool Quarantine(string value, string reason)
    {
        lock (_gate)
        {
            if ((ValueHash.IsHash(value) ? [value] : _answers.Values.GetValueOrDefault(value)) is not { } keys)
                return false;
            Record(new(null, keys, Label.Quarantined, reason.Length <= MaxReason ? reason : reason[..MaxReason]));
            return true;
        }
    }

    /// <param name="keys">See <see cref="KeyOf"/>.</param>
    public void Remember(string completion, IReadOnlyList<string> keys, KnownLabel known)
    {
        lock (_gate)
            Record(new(completion, keys, known.Label, known.Reason));
    }

    public async Task AddExternalAsync(string completion, IReadOnlyList<RequestPart> asked, IEnumerable<string> texts, CancellationToken cancellationToken)
    {
        var before = asked.LastOrDefault(part => part.Source != PartSource.Answer)?.Hash;
        var keys = texts.Where(text => text.Length > 0).Select(text => RequestPart.Of(PartSource.Answer, text)).Select(one => KeyOf(one.Hash, one.Length, before));
        lock (_gate)
            Record(new(completion, [.. keys.Union(_answers.Values.GetValueOrDefault(completion) ?? [])], Label.External, null));
        await _shared.SettleAsync(cancellationToken);
    }

    /// <summary>Of a value; null: nothing is known of it.</summary>
    public KnownLabel? Find(string key)
    {
        lock (_gate)
            return _quarantined.Values.TryGetValue(key, out var reason) ? new(Label.Quarantined, reason) : _labels.Values.TryGetValue(key, out var label) ? new(label) : null;
    }

    /// <summary>Of an answer that <see cref="Find"/> does not know. While the database is down, it may be another router's external one.</summary>
    public Label OfUnknown(string key) => !_shared.IsCurrent && !HasHeard(key) ? Label.External : Label.Derived;

    public async ValueTask<bool> CatchUpAsync(IReadOnlyList<RequestPart> parts, CancellationToken cancellationToken)
    {
        var (before, isKnown) = (default(string), true);
        foreach (var part in parts)
            if (part.Source != PartSource.Answer)
                before = part.Hash;
            else
                isKnown = isKnown && HasHeard(KeyOf(part.Hash, part.Length, before));
        // A router that has just started does not know the blocked texts yet.
        return (isKnown && _shared.IsCurrent) || await _shared.CatchUpAsync(cancellationToken) || isKnown;
    }

    public async ValueTask<bool> CatchUpAsync(string completion, CancellationToken cancellationToken) =>
        Of(completion) is not null || await CatchUpAsync(cancellationToken);

    /// <summary>Fetches all that other routers have told. False: the database is down.</summary>
    public ValueTask<bool> CatchUpAsync(CancellationToken cancellationToken) => _shared.CatchUpAsync(cancellationToken);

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
        _shared.Add(TopicOf(record), record, isUrgent: record.Label > Label.Derived);
    }

    private bool HasHeard(string key)
    {
        lock (_gate)
            return _heard.Values.ContainsKey(key);
    }

    private void Apply(LabelRecord record)
    {
        using var scope = _gate.EnterScope();
        if (record.Completion is { } completion)
            _answers.Set(completion, record.Keys);
        foreach (var key in record.Keys)
            _heard.Set(key, true);
        foreach (var key in record.Keys)
            if (record.Label == Label.Quarantined)
                _quarantined.Set(key, record.Reason ?? "");
            else if (record.Label > Label.Derived)   // what is not remembered is derived
                _labels.Set(key, record.Label);
    }
}
