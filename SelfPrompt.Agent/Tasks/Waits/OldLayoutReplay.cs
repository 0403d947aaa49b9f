using Mesh.Contracts.Records;

namespace SelfPrompt.Agent.Tasks.Waits;

/// <summary>
/// Sends later requests through the layout from before a change, in simulated time. They queue, crowd each other and wait for loads
/// only where their own arrivals cause that. The router no longer has that layout, so <see cref="ModelRates"/> stand for it.
/// </summary>
internal sealed class OldLayoutReplay
{
    /// <summary>A request that comes so soon after the same key's answer has waited for it, and would come later after a slower one.</summary>
    private const double FollowSeconds = 1;

    /// <summary>The keep-alive was shorter than the shortest pause that outlasted it, so a pause of about that length counts too.</summary>
    private const double PauseShare = 0.9;

    private readonly Dictionary<string, Model> _models;
    private readonly PriorityQueue<Request, (double, int)> _coming = new();
    private readonly List<Request> _waiting = [], _running = [];
    private readonly Request?[] _all;
    private readonly bool _sharesTime;
    private double _now;

    private OldLayoutReplay(IReadOnlyList<RequestRecord> later, IReadOnlyList<ModelRates> rates, bool sharesTime)
    {
        (_models, _sharesTime) = (rates.ToDictionary(one => one.Model, one => new Model(one)), sharesTime);
        _all = [.. TimedRequest.Of(later).Select((one, i) => _models.TryGetValue(one.Record.Model, out var model) && !Baseline.IsFailure(one.Record)
            ? new Request(one, model, i) { Work = WorkOf(one, model.Rates) } : null)];
        foreach (var request in _all.OfType<Request>())
            if (_all.Take(request.Index).OfType<Request>().Where(earlier => earlier.Next is null && Follows(request.Timed, earlier.Timed))
                .MaxBy(earlier => earlier.Timed.End) is { } before)
                before.Next = request;
            else
                _coming.Enqueue(request, (request.Timed.Arrival, request.Index));
    }

    /// <param name="later">Oldest first.</param>
    /// <param name="sharesTime">Requests that run together take turns. Otherwise they do not slow each other down.</param>
    /// <returns>The seconds of each. Null: it failed, or its model has no rates.</returns>
    public static double?[] Run(IReadOnlyList<RequestRecord> later, IReadOnlyList<ModelRates> rates, bool sharesTime)
    {
        var replay = new OldLayoutReplay(later, rates, sharesTime);
        while (replay._coming.Count + replay._waiting.Count + replay._running.Count > 0)
            replay.Step();
        return [.. replay._all.Select(request => request?.Seconds)];
    }

    private static bool Follows(TimedRequest request, TimedRequest earlier) =>
        request.Record.Key == earlier.Record.Key && request.Arrival - earlier.End is > -1e-3 and < FollowSeconds;

    private double WorkOf(TimedRequest request, ModelRates rates) =>
        (((_sharesTime ? rates.ReadAlone : null) ?? rates.Read) * request.Uncached ?? request.Record.ReadSeconds)
        + (((_sharesTime ? rates.WriteAlone : null) ?? rates.Write) * request.Record.CompletionTokens ?? request.Record.WriteSeconds);

    private void Step()
    {
        var (pace, ending) = (_sharesTime ? Math.Max(1, _running.Count) : 1, _running.MinBy(request => request.Work));
        var end = _now + ending?.Work * pace ?? double.PositiveInfinity;
        var arrival = _coming.TryPeek(out _, out var first) ? Math.Max(_now, first.Item1) : double.PositiveInfinity;
        var next = _waiting.Select(request => request.ReadyAt).Where(ready => ready > _now).Append(arrival).Append(end).Min();
        _running.ForEach(request => request.Work = Math.Max(0, request.Work - (next - _now) / pace));
        _now = next;
        if (end <= next)
            End(ending!);
        else if (arrival <= next)
            Arrive(_coming.Dequeue());
        _waiting.RemoveAll(TryStart);
    }

    private void Arrive(Request request)
    {
        var model = request.Model;
        if (model.Requests++ == 0 && (model.IsEvicted || _now >= model.ExpiresAt))
            (model.LoadedAt, model.IsEvicted) = (_now + model.Rates.Load, false);
        foreach (var other in _models.Values.Where(other => other.Rates.EvictedBy?.Contains(model.Rates.Model) == true))
            other.IsEvicted = true;
        (request.Arrival, request.ReadyAt) = (_now, Math.Max(_now, model.LoadedAt) + model.Rates.Wait);
        _waiting.Add(request);
    }

    private bool TryStart(Request request)
    {
        if (request.ReadyAt > _now || request.Model.Running >= request.Model.Rates.Slots)
            return false;
        request.Model.Running++;
        _running.Add(request);
        return true;
    }

    private void End(Request request)
    {
        var model = request.Model;
        _running.Remove(request);
        (model.Running, model.Requests, request.Seconds) = (model.Running - 1, model.Requests - 1, _now - request.Arrival);
        var keepAlive = request.Timed.Record.KeepAliveSeconds ?? PauseShare * model.Rates.ExpiredAfter;
        model.ExpiresAt = keepAlive >= 0 ? _now + keepAlive : null;
        if (request.Next is { } next)
            _coming.Enqueue(next, (_now + next.Timed.Arrival - request.Timed.End, next.Index));
    }

    private sealed class Model(ModelRates rates)
    {
        public ModelRates Rates => rates;

        /// <summary>Those that wait or run. They keep it loaded.</summary>
        public int Requests { get; set; }

        public int Running { get; set; }

        public double LoadedAt { get; set; }

        public double? ExpiresAt { get; set; }

        public bool IsEvicted { get; set; }
    }

    private sealed class Request(TimedRequest timed, Model model, int index)
    {
        public TimedRequest Timed => timed;

        public Model Model => model;

        public int Index => index;

        /// <summary>The one that its client sends when it has ended.</summary>
        public Request? Next { get; set; }

        /// <summary>The seconds that it still needs without company.</summary>
        public double Work { get; set; }

        public double Arrival { get; set; }

        public double ReadyAt { get; set; }

        public double Seconds { get; set; }
    }
}
