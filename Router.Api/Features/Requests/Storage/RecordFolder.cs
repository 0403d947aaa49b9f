using Mesh.Platform.Files;

namespace Router.Api.Features.Requests.Storage;

/// <summary>The files of one router's records. Only what the disk does not take stays in RAM. For one thread.</summary>
internal sealed partial class RecordFolder : IDisposable
{
    public static readonly TimeSpan MaxAge = TimeSpan.FromDays(30);

    private readonly string _path;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Series[] _series = [new(IsBackground: false, MaxSegments: 40, MaxUnwritten: 2000), new(true, 4, 200)];

    /// <summary>Why the files must be left alone; null: they are this router's.</summary>
    private readonly string? _refusal;
    private FileStream? _lock;
    private bool _hasWarned;

    /// <summary>Reads the totals and the newest segments.</summary>
    public RecordFolder(string path, TimeProvider time, ILogger log)
    {
        (_path, _time, _log, Days) = (path, time, log, new(Path.Combine(path, "days.json"), time));
        try
        {
            if (FileLock.IsHeld(LockPath))
                throw new IOException("Another router of this name uses the folder.");
            BestEffort.Try(Lock);
            Load(Days.Load() ?? throw new IOException("A newer release wrote the folder."));
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            _refusal = fault.Message;
        }
        LastBeforeStart = Last;
    }

    public DayTotals Days { get; }

    /// <summary>The number of the newest record.</summary>
    public long Last { get; private set; }

    public long LastBeforeStart { get; }

    /// <summary>Users' records since the start have had to make room.</summary>
    public bool HasDropped => _series[0].HasDropped;

    private string LockPath => Path.Combine(_path, "lock");

    public void Add(StoredRequest request)
    {
        var series = _series[request.Record.Background ? 1 : 0];
        series.Unwritten.Enqueue(request with { Record = request.Record with { Number = ++Last, Owner = request.Owner } });
        Days.Add(request);
        if (series.Unwritten.Count > series.MaxUnwritten)
            series.HasDropped = series.Unwritten.TryDequeue(out _);
    }

    /// <summary>Writes what is new, and deletes what is too old or too much. After a failure the next call tries again.</summary>
    public void Write()
    {
        try
        {
            if (_refusal is null)
                Array.ForEach(_series, Write);
            else
                Warn(_refusal);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            Warn(fault.Message);
        }
    }

    /// <summary>The records as of now, users' first, each kind by number. Any thread may go through them; that reads the files.</summary>
    /// <param name="since">Segments that ended before it are left out.</param>
    /// <param name="after">Only records with a higher number.</param>
    public IEnumerable<StoredRequest> Read(DateTimeOffset since, long after, bool withBackground, bool withCounts)
    {
        var (all, oldest) = (Enumerable.Empty<StoredRequest>(), _time.GetUtcNow() - MaxAge);
        foreach (var series in _series.Where(one => after < Last && (withBackground || !one.IsBackground)))
        {
            var end = series.Unwritten.TryPeek(out var next) ? next.Record.Number : Last + 1;
            Segment[] segments = [.. series.From(after).Where(segment => segment.Day >= DayOf(since))];
            all = all.Concat(segments.SelectMany(segment => segment.Read(withCounts)).Where(one => one.Record.Number < end))
                .Concat([.. series.Unwritten]);
        }
        return all.Where(one => one.Record.Number > after && one.Record.At >= oldest);
    }

    public void Dispose() => _lock?.Dispose();

    private static DateOnly DayOf(DateTimeOffset moment) => DateOnly.FromDateTime(moment.UtcDateTime);

    private void Load(long counted)
    {
        Last = counted;
        var segments = (Directory.Exists(_path) ? Directory.GetFiles(_path) : []).Select(Segment.Of).OfType<Segment>().ToList();
        foreach (var series in _series)
        {
            series.Segments.AddRange(segments.Where(one => one.IsBackground == series.IsBackground).OrderBy(one => one.First));
            foreach (var segment in series.From(counted))
            {
                var records = segment.Read(withCounts: false);
                records.FindAll(one => one.Record.Number > counted).ForEach(Days.Add);
                Last = Math.Max(Last, records is [.., var last] ? last.Record.Number : segment.First);
                (series.Count, series.Bytes) = (records.Count, new FileInfo(segment.FilePath).Length);
            }
        }
    }

    private FileStream Lock()
    {
        OwnerOnly.MakeFolder(_path);
        if (!File.Exists(LockPath))
            OwnerOnly.CreateFile(LockPath).Dispose();
        return _lock ??= FileLock.TryTake(LockPath) ?? throw new IOException("Another router of this name uses the folder.");
    }

    private void Write(Series series)
    {
        var (segments, now) = (series.Segments, _time.GetUtcNow());
        for (; series.Unwritten.TryPeek(out var next); series.Unwritten.Dequeue())
        {
            if (_lock is null || segments is not [.., var last] || last.Day != DayOf(now) || !File.Exists(last.FilePath)
                || series.Count >= Segment.MaxRecords || series.Bytes >= Segment.MaxBytes)
            {
                SaveDays();
                OwnerOnly.CreateFile((last = new(_path, series.IsBackground, DayOf(now), next.Record.Number)).FilePath).Dispose();
                segments.Remove(last);
                segments.Add(last);
                (series.Count, series.Bytes) = (0, 0);
            }
            (series.Bytes, series.Count, _hasWarned) = (last.Append(next), series.Count + 1, false);
        }
        var surplus = Math.Max(0, segments.Count - series.MaxSegments);
        var old = segments.Where((segment, i) => i < surplus || segment.Day < DayOf(now - MaxAge)).ToList();
        series.HasDropped |= surplus > 0 && segments[surplus].First > LastBeforeStart + 1;
        if (old.Count > 0)
            SaveDays();
        foreach (var segment in old)
        {
            File.Delete(segment.FilePath);
            segments.Remove(segment);
        }
    }

    private void SaveDays()
    {
        Lock();
        Days.Save(Last);
    }

    private void Warn(string reason)
    {
        if (!_hasWarned)
            LogNotWritten(_log, _path, reason);
        _hasWarned = true;
    }

    [LoggerMessage(LogLevel.Warning, "Request records cannot be written to {Folder}, so only the newest are kept, in memory. {Reason}")]
    private static partial void LogNotWritten(ILogger log, string folder, string reason);

    /// <summary>Background work has limits of its own, so that it pushes no user's record out.</summary>
    private sealed record Series(bool IsBackground, int MaxSegments, int MaxUnwritten)
    {
        /// <summary>Of the last segment.</summary>
        public long Count, Bytes;
        public bool HasDropped;

        public List<Segment> Segments { get; } = [];
        public Queue<StoredRequest> Unwritten { get; } = [];

        /// <summary>Those that may have a record after this number.</summary>
        public IEnumerable<Segment> From(long number) => Segments.Skip(Segments.FindLastIndex(segment => segment.First <= number));
    }
}
