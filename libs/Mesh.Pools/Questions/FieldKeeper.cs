using Mesh.Contracts.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Training.Conversations;
using Mesh.Training.Questions;
using Microsoft.Extensions.Logging;

namespace Mesh.Pools.Questions;

/// <summary>
/// What the router has learned of one reader, in the background: the field of each expert with examples, and the reader's profile where no gate file brings it.
/// Safe for concurrent use.
/// </summary>
/// <param name="known">From the gate file or an earlier start; null: it is measured.</param>
/// <param name="keep">Is given the profile once it is measured in full.</param>
/// <param name="trained">The experts that a trained gate knows. That has seen more of their fields than examples show.</param>
internal sealed partial class FieldKeeper(ExpertId reader, ReaderProfile? known, Action<ReaderProfile> keep, IReadOnlyList<string> trained, TimeProvider time, ILogger log)
    : IDisposable
{
    /// <summary>More messages do not help a reader whose <see cref="MessageTrainer.Right"/> is below this.</summary>
    private const double Hopeless = 0.55;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(20);

    /// <summary>Made messages after which the message map is fitted. The first fits may be too rough to use, and a fit costs far less than the reading.</summary>
    private static readonly int[] Stages = [100, 200, 400, 900];

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<string, float[]> _states = [];   // of examples; only the placing uses it
    private volatile ReaderProfile? _profile = known;
    private volatile IReadOnlyList<Field> _fields = [];
    private IReadOnlyList<Examples>? _placed;
    private (Task Task, long Began) _placing = (Task.CompletedTask, 0);
    private Task? _measuring = known is null ? null : Task.CompletedTask;
    private long? _failedAt;

    public MessageMap? Messages => _profile?.Messages;

    /// <summary>In the order of <see cref="Roll.All"/>.</summary>
    public IReadOnlyList<Field> Fields => _fields;

    /// <summary>Begins what is not done yet.</summary>
    /// <returns>The placing of examples that people trust, while it runs, and when it began.</returns>
    public (Task Task, long Began)? Update(IReadOnlyList<Examples> all, TrustedReader source)
    {
        lock (_gate)
        {
            if (_stop.IsCancellationRequested || (_failedAt is { } failed && time.GetElapsedTime(failed) < RetryInterval))
                return null;
            var stop = _stop.Token;
            if (_placing.Task.IsCompleted && (_placed != all || _profile is null))
                _placing = (RunAsync(() => PlaceAsync(all, source, stop)), time.GetTimestamp());
            else if (_placing.Task.IsCompleted && _measuring is null)
                _measuring = RunAsync(() => MeasureAsync(all, source, stop), onFailure: () => _measuring = null);
            return _placing.Task.IsCompleted || all.All(one => one.IsClaim || !HasField(one) || _fields.Any(field => field.Examples == one)) ? null : _placing;
        }
    }

    public void Dispose() => _stop.Cancel();

    private bool HasField(Examples examples) => examples.Expert != reader && !trained.Contains(examples.Expert.Value);

    private Task RunAsync(Func<Task> work, Action? onFailure = null) => Task.Run(async () =>
    {
        try
        {
            await work();
        }
        catch (Exception fault)
        {
            if (!_stop.IsCancellationRequested)
                LogFailed(reader, fault.Message);
            lock (_gate)
            {
                _failedAt = time.GetTimestamp();
                onFailure?.Invoke();
            }
        }
    });

    /// <summary>A claim is never among the other questions of a field, so it cannot make one smaller.</summary>
    private async Task PlaceAsync(IReadOnlyList<Examples> all, TrustedReader source, CancellationToken cancellationToken)
    {
        if (_profile is null)
        {
            // No expert has its field before these are read, so they are few.
            var ordinary = new List<float[]>();
            string[] texts = [.. Wordings.Questions.Where((_, i) => i % 3 > 0), .. Wordings.Before.Where((_, i) => i % 12 == 0)];
            await source.ReadAsync(texts, (_, _, states) => ordinary.Add(states.Last), isUrgent: true, cancellationToken);
            _profile = ReaderProfile.Of(ordinary, null);
        }
        var (samples, trusted) = (_profile.States(), all.Where(one => !one.IsClaim && !trained.Contains(one.Expert.Value)).ToList());
        var earlier = _placed?.Where(one => !one.IsClaim).SequenceEqual(all.Where(one => !one.IsClaim)) == true ? _fields : [];
        foreach (var stale in _states.Keys.Except(all.SelectMany(one => one.Questions)).ToList())
            _states.Remove(stale);
        await ReadAsync(trusted.SelectMany(one => one.Questions));
        var fields = trusted.Where(HasField).Select(Place).ToList();
        _fields = [.. fields, .. _fields.Where(field => field.Examples.IsClaim && all.Contains(field.Examples))];
        foreach (var claim in all.Where(one => one.IsClaim && HasField(one)))
        {
            await ReadAsync(claim.Questions);
            fields.Add(Place(claim));
        }
        lock (_gate)
            (_fields, _placed) = (fields, all);

        async Task ReadAsync(IEnumerable<string> questions)
        {
            var unread = questions.Except(_states.Keys).ToList();
            await source.ReadAsync(unread, (i, _, states) => _states[unread[i]] = states.Last, isUrgent: true, cancellationToken);
        }

        Field Place(Examples examples)
        {
            if (earlier.FirstOrDefault(field => field.Examples == examples) is { } same)
                return same;
            // One of each other expert in turn, in case there is no room for all.
            var rivals = trusted.Where(one => one != examples).SelectMany(one => one.Questions.Index())
                .OrderBy(question => question.Index).Select(question => _states[question.Item]);
            float[][] own = [.. examples.Questions.Select(question => _states[question])], others = [.. samples.Concat(rivals).Take(ExampleField.MaxOthers)];
            var region = examples.IsClaim ? ExampleField.Claimed(own, others) : ExampleField.Trusted(own, others);
            if (region is null)
                LogNoField(examples.Expert);
            else
                LogPlaced(examples.Expert, own.Length);
            return new(examples, region);
        }
    }

    private async Task MeasureAsync(IReadOnlyList<Examples> all, TrustedReader source, CancellationToken cancellationToken)
    {
        var (trainer, done) = (new MessageTrainer(), 0);
        foreach (var stage in Stages)
        {
            // The maker is seeded, so a later stage begins with the messages of the one before.
            var messages = new MessageMaker(all.Where(one => !one.IsClaim).SelectMany(one => one.Questions)).Make(stage)[done..];
            await source.ReadAsync(
                messages.ConvertAll(message => message.Text), (i, tokens, states) => trainer.Add(messages[i], states, tokens.Text, source.Tokenizer),
                isUrgent: false, cancellationToken);
            (_profile, done) = (_profile! with { Messages = trainer.Fit(cancellationToken) }, done + messages.Count);
            if (trainer.Right < Hopeless)
                break;
        }
        keep(_profile!);
        LogMeasured(reader, Messages is null ? "cannot" : "can");
    }

    [LoggerMessage(LogLevel.Information, "Expert {Expert} gets the questions that are like its {Count} examples.")]
    private partial void LogPlaced(ExpertId expert, int count);

    [LoggerMessage(LogLevel.Warning, "Expert {Expert} counts as one without examples: they have too little in common, or an untrusted machine claims a field that is taken.")]
    private partial void LogNoField(ExpertId expert);

    [LoggerMessage(LogLevel.Information, "The gate's reader {Reader} {Ability} find follow-ups and the parts of a message.")]
    private partial void LogMeasured(ExpertId reader, string ability);

    [LoggerMessage(LogLevel.Warning, "The gate's reader {Reader} failed to read examples, and gets them again later: {Reason}")]
    private partial void LogFailed(ExpertId reader, string reason);
}
