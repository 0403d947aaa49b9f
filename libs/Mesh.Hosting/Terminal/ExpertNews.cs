using Mesh.Platform.Status;

namespace Mesh.Hosting.Terminal;

/// <summary>What the terminal says of the experts: their progress during the start, and later what goes wrong. For one thread at a time.</summary>
internal sealed class ExpertNews(Action<string> write, bool isTerminal, TimeProvider time)
{
    /// <summary>More experts than this are counted instead of listed.</summary>
    private const int MaxListed = 8;

    /// <summary>An expert whose worker died is back on another one sooner than this, which is no news.</summary>
    public static readonly TimeSpan OutageGrace = TimeSpan.FromSeconds(20);

    /// <summary>In a mesh of more experts than this, some always come or go. Their news is then summed up, once in <see cref="SummaryInterval"/> at most.</summary>
    private const int MaxToldAtOnce = 32;

    public static readonly TimeSpan SummaryInterval = TimeSpan.FromSeconds(15);

    private readonly OrderedDictionary<string, Expert> _experts = [];
    private readonly DeviceNews _devices = new(write);
    private int _listed, _quarters;
    private bool _isCounted, _hasNews, _hasDeviceNews, _maySpeak;
    private long? _summedUp;

    private sealed class Expert(StatusLine status)
    {
        public StatusLine Status = status;
        public string? Said, SaidNote;
        public long? DownSince;
        public bool WasReady;
    }

    public int Count => _experts.Count;

    public int Failed => _experts.Values.Count(expert => expert.Status.State == "refused");

    /// <summary>Those that are split once more machines have joined.</summary>
    public int Waiting => _experts.Values.Count(expert => expert.Status.State == "waiting");

    public int Unloaded => _experts.Values.Count(expert => expert.Status is { State: "unloaded", Reason: null });

    /// <summary>Those that the start waits for; what makes progress comes first.</summary>
    public StatusLine[] Pending => [.. _experts.Values.Select(expert => expert.Status).Where(IsPending).OrderByDescending(status => status.Percent)];

    /// <summary>As "geography (downloading, 40 %)".</summary>
    public static string Describe(StatusLine status) => status switch
    {
        { State: "downloading" } => $"{status.Libraries ?? status.Expert} (downloading, {status.Percent} %)",
        { Reason: { } reason } => $"{status.Expert} ({reason.ReplaceLineEndings(" ").TrimEnd('.')})",
        _ => $"{status.Expert} (loading{(status.Percent > 0 ? $", {status.Percent} %" : "")})",
    };

    public void Take(StatusLine status)
    {
        _hasNews = _hasDeviceNews = true;
        if (status.State == "removed")
            _experts.Remove(status.Expert!);
        else if (!_experts.TryAdd(status.Expert!, new(status)))
            _experts[status.Expert!].Status = status;
    }

    public void SayDevices()
    {
        if (_hasDeviceNews)
            _devices.Say(_experts.Values.Select(expert => expert.Status));
        _hasDeviceNews = false;
    }

    /// <summary>Each note once, with all the experts that it is new for.</summary>
    private void SayNotes()
    {
        foreach (var alike in _experts.Where(one => one.Value.Status.Note is { } note && note != one.Value.SaidNote).GroupBy(one => one.Value.Status.Note))
        {
            write($"Note on {Names.Some([.. alike.Select(one => one.Key)])}: {alike.Key}");
            foreach (var (_, expert) in alike)
                expert.SaidNote = alike.Key;
        }
    }

    public void SayProgress()
    {
        if (!_isCounted && (_isCounted = Count > 0))
            write(Count == 1 ? "Loading 1 expert." : $"Loading {Count} experts.");
        _devices.SayDownloads(Pending, isTerminal);
        // Until the workers have started, a replica that waits for one is no news.
        var (isListed, hasStarted) = (Count <= MaxListed, Pending.Length == 0);
        foreach (var (name, expert) in _experts)
        {
            var status = expert.Status;
            expert.WasReady |= status.State == "ready";
            var text = status switch
            {
                { State: "refused" } => $"failed: {status.Reason}",
                { State: "waiting" } => $"waiting for memory: {status.Reason}",
                _ when !isListed => null,
                { State: "unloaded", Reason: { } reason } when hasStarted => $"not loaded: {reason}",
                { State: "ready" or "connected" or "offline" or "quarantined" or "canary" } => status.State,
                { State: "downloading" } when !isTerminal && status.Libraries is null => $"downloading, {Math.Min(status.Percent, 99) / 25 * 25} %",
                _ => null,
            };
            if (IsNew(expert, text) && (isListed || _listed++ < MaxListed))
                write($"  {name}: {text}");
        }
        SayNotes();
        var ready = _experts.Values.Count(expert => expert.Status.State == "ready");
        var quarters = isListed ? 0 : 4 * (Count - Pending.Length) / Count;
        if (quarters > _quarters && ready > 0)
            write($"  {ready} of {Count} ready");
        _quarters = Math.Max(_quarters, quarters);
    }

    /// <param name="maySpeak">While the mesh is halted no expert is connected, and that is said once for all.</param>
    public void SayChanges(bool maySpeak)
    {
        if ((!_hasNews && maySpeak == _maySpeak) || (Count > MaxToldAtOnce && _summedUp is { } last && time.GetElapsedTime(last) < SummaryInterval))
            return;
        (_hasNews, _maySpeak) = (false, maySpeak);
        SayNotes();
        var news = new List<(string Name, string What, string? Reason)>();
        foreach (var (name, expert) in _experts)
        {
            var status = expert.Status;
            expert.DownSince = maySpeak && expert.WasReady && IsLoadingOrLost(status) ? expert.DownSince ?? time.GetTimestamp() : null;
            var outage = status.State == "away" ? "away" : "unavailable";
            if (status.State == "refused" && IsNew(expert, $"failed: {status.Reason}"))
                news.Add((name, "failed", status.Reason));
            else if (status.State == "waiting" && IsNew(expert, $"waiting for memory: {status.Reason}"))
                news.Add((name, "waiting for memory", status.Reason));
            else if (expert.DownSince is { } since && time.GetElapsedTime(since) >= OutageGrace && IsNew(expert, outage))
                news.Add((name, outage, outage == "away" ? null : status.Reason));
            else if (status.State == "ready" && (expert.Said is not null || !expert.WasReady) && IsNew(expert, "ready"))
                news.Add((name, "ready", null));
            else if (status.State is "quarantined" or "connected" or "resting" && IsNew(expert, status.State))
                news.Add((name, status.State, null));
            // The load of one that was unloaded on purpose is no outage.
            expert.WasReady = status.State == "ready" || (expert.WasReady && status.State is not ("unloaded" or "waiting"));
            // An outage becomes news as time passes.
            _hasNews |= expert.DownSince is not null && expert.Said != outage;
        }
        if (news.Count > 0)
            _summedUp = time.GetTimestamp();
        foreach (var alike in news.GroupBy(item => item.What))
        {
            var (names, isOne) = (Names.Some([.. alike.Select(item => item.Name)]), alike.Count() == 1);
            var verb = alike.Key == "failed" ? "" : isOne ? "is " : "are ";
            write($"{(isOne ? "Expert" : "Experts")} {names} {verb}{alike.Key}{(alike.First().Reason is { } reason ? $": {reason}" : ".")}");
        }
    }

    private static bool IsNew(Expert expert, string? text)
    {
        if (text is null || text == expert.Said)
            return false;
        expert.Said = text;
        return true;
    }

    private static bool IsLoadingOrLost(StatusLine status) => status.State is "unknown" or "loading" or "downloading" or "draining" or "unreachable" or "away";

    private static bool IsPending(StatusLine status) => !status.IsRemote && (IsLoadingOrLost(status) || status.State == "halted");
}
