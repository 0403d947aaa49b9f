using System.Collections.Concurrent;
using System.Text.Json;
using Mesh.Features.Learning.Settings;
using Mesh.Learning.Choices;
using Mesh.Serving.Answers;
using Mesh.Store;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Learning.Storage;

/// <summary>
/// The decisions of recent answers, for feedback that comes later, also to another router or after a restart. They are written behind the answer, which does not wait:
/// what a dying router has not written yet, feedback can teach nothing about.
/// </summary>
public sealed class DecisionLog(Database database, FormerState former, IOptions<LearningOptions> options, TimeProvider time, ILogger<DecisionLog> log)
    : SharedLoop(TimeSpan.FromSeconds(1), time, log)
{
    private const int MaxInMemory = 2048;

    /// <summary>Another router has written its decision after this time.</summary>
    private static readonly TimeSpan WriteDelay = TimeSpan.FromMilliseconds(500), FlushTimeout = TimeSpan.FromSeconds(20);

    private readonly TimeProvider _time = time;
    private readonly BoundedMap<(Decision Decision, DateTimeOffset At)> _recent = new(MaxInMemory);
    private readonly ConcurrentQueue<(string Answer, string Owner, Decision Decision, DateTimeOffset At)> _unwritten = new();
    private (long Number, int Decisions) _hour;

    protected override bool FlushesAtStop => true;

    protected override bool MayRest => true;

    public void Add(string answer, string owner, Decision decision)
    {
        var now = _time.GetUtcNow();
        var hour = now.UtcTicks / TimeSpan.TicksPerHour;
        lock (_recent)
        {
            _recent.Set(answer, (decision, now));
            _hour = (hour, _hour.Number == hour ? _hour.Decisions + 1 : 1);
            if (_hour.Decisions > options.Value.DecisionsPerHour || _unwritten.Count >= MaxInMemory)
                return;
        }
        _unwritten.Enqueue((answer, owner, decision, now));
        _ = Wake();
    }

    /// <summary>Null: no router of this member gave such an answer within <see cref="LearningOptions.FeedbackWindow"/>.</summary>
    /// <exception cref="StateStoreException">The store does not answer.</exception>
    public async Task<Decision?> FindAsync(string answer, CancellationToken cancellationToken)
    {
        if (!AnswerPlan.IsId(answer))
            return null;
        lock (_recent)
            if (_recent.Values.TryGetValue(answer, out var recent))
                return _time.GetUtcNow() - recent.At <= options.Value.FeedbackWindow ? recent.Decision : null;
        if ((await ReadAsync(answer, cancellationToken)
            ?? await former.ReadAsync<Decision>($"learning-{options.Value.Member}.decision-{answer}", cancellationToken)) is { } known)
            return known;
        // A program's check comes at once, and the router that answered may not have written it yet.
        await Task.Delay(WriteDelay, _time, cancellationToken);
        return await ReadAsync(answer, cancellationToken);
    }

    /// <summary>Writes what waits, unless the database is down.</summary>
    public Task FlushAsync(CancellationToken cancellationToken) =>
        _unwritten.IsEmpty || IsFailing ? Task.CompletedTask : RunRoundAsync(FlushTimeout, cancellationToken);

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        if (_unwritten.ToArray() is not [_, ..] all)
            return;
        var rows = Array.ConvertAll(all, one => new Row
        {
            ["id"] = IdOf(one.Answer),
            ["owner"] = one.Owner,
            ["expires"] = (one.At + options.Value.FeedbackWindow).UtcTicks,
            ["body"] = JsonSerializer.Serialize(one.Decision, Database.Json),
        });
        await database.WriteAsync(sql => Tables.Decisions.Insert(sql, rows), cancellationToken);
        for (var i = 0; i < all.Length; i++)
            _unwritten.TryDequeue(out _);
    }

    private Task<Decision?> ReadAsync(string answer, CancellationToken cancellationToken) => database.ReadAsync(sql => sql.Query(
        $"SELECT body FROM decisions WHERE id = {IdOf(answer)} AND expires > {_time.GetUtcNow().UtcTicks}",
        row => JsonSerializer.Deserialize<Decision>(row.GetString(0), Database.Json)).SingleOrDefault(), cancellationToken);

    private string IdOf(string answer) => $"{options.Value.Member} {answer}";
}
