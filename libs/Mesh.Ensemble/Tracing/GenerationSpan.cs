using System.Diagnostics;
using System.Globalization;
using Mesh.Contracts.Experts;

namespace Mesh.Ensemble.Tracing;

/// <summary>
/// What a trace shows of one generation: a span with some of its tokens as events, and under it an <see cref="ExpertSpan"/> for every expert that was asked.
/// There is none, and nothing is spent, where nobody collects spans. Neither text nor token ids are told: traces are read by others than the chat.
/// </summary>
internal sealed class GenerationSpan
{
    public const string SourceName = "Mesh.Ensemble";

    /// <summary>Every token of the beginning, then one of every so many: collectors keep 128 events of a span.</summary>
    private const int Beginning = 16, Stride = 16, MaxEvents = 100;
    private static readonly ActivitySource Source = new(SourceName);

    private readonly Activity _activity;
    private readonly List<ExpertSpan> _experts = [];
    private int _tokens, _rounds, _events, _nextEvent;

    private GenerationSpan(Activity activity) => _activity = activity;

    /// <summary>Begins a span under the current one; null where nobody collects.</summary>
    public static GenerationSpan? Start(int promptTokens, EnsembleOptions options)
    {
        if (!Source.HasListeners() || Begin("generate", default) is not { IsAllDataRequested: true } activity)
            return null;
        activity.SetTag("mesh.prompt_tokens", promptTokens);
        activity.SetTag("mesh.k", options.K);
        activity.SetTag("mesh.gate", options.Gate.ToString().ToLowerInvariant());
        activity.SetTag("mesh.mix", options.Mix.ToString().ToLowerInvariant());
        return new(activity);
    }

    /// <summary>The span of an expert that is asked for the first time.</summary>
    public ExpertSpan? Of(ExpertId expert)
    {
        if (Begin($"expert {expert}", _activity.Context) is not { } activity)
            return null;
        activity.SetTag("mesh.expert", expert.Value);
        var span = new ExpertSpan(activity);
        _experts.Add(span);
        return span;
    }

    /// <returns>Whether the round is one that <see cref="AddTokenEvent"/> shall show.</returns>
    public bool OnRound(int tokens)
    {
        _rounds++;
        _tokens += tokens;
        return _tokens >= _nextEvent && _events < MaxEvents;
    }

    /// <param name="position">Tokens of prompt and text after the round.</param>
    /// <param name="logProbability">The log-probability of the round's last token.</param>
    public void AddTokenEvent(int position, int tokens, double logProbability, TimeSpan elapsed, IEnumerable<(ExpertId Id, float Weight)> voters)
    {
        _events++;
        _nextEvent = _tokens < Beginning ? 0 : _tokens + Stride;
        _activity.AddEvent(new("token", tags: new()
        {
            ["mesh.position"] = position,
            ["mesh.tokens"] = tokens,
            ["mesh.log_probability"] = Math.Round(logProbability, 3),
            ["mesh.round_ms"] = Math.Round(elapsed.TotalMilliseconds, 2),
            ["mesh.voters"] = string.Join(", ", voters.Select(voter => string.Create(CultureInfo.InvariantCulture, $"{voter.Id} {voter.Weight:0.00}"))),
        }));
    }

    /// <summary>Ends this span and those of its experts.</summary>
    /// <param name="finish">Why the generation ended. Null: it was given up.</param>
    public void End(string? finish, string? fault)
    {
        foreach (var expert in _experts)
            expert.End();
        _activity.SetTag("mesh.tokens", _tokens);
        _activity.SetTag("mesh.rounds", _rounds);
        _activity.SetTag("mesh.finish", finish?.ToLowerInvariant() ?? "given up");
        if (fault is not null)
            _activity.SetStatus(ActivityStatusCode.Error, fault);
        Stop(_activity);
    }

    internal static void Stop(Activity activity)
    {
        var current = Activity.Current;
        activity.Stop();
        Activity.Current = current;
    }

    /// <summary>Never the current one: what the caller does meanwhile is not a part of it.</summary>
    private static Activity? Begin(string name, ActivityContext parent)
    {
        var current = Activity.Current;
        var activity = Source.StartActivity(name, ActivityKind.Internal, parent);
        Activity.Current = current;
        return activity;
    }
}
