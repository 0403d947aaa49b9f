namespace Mesh.Kernels.Work;

/// <summary>
/// The items that one thread computes. Half of its even part is its own from the start, which costs no shared counter and keeps its reads
/// in order. It takes the rest in small runs, so that a slow core gets less.
/// </summary>
internal struct Share
{
    private const int RunsPerPart = 6;

    private readonly int _items, _dealt, _run;
    private int _next, _end;

    [MethodImpl(Inline)]
    public Share(int items, int thread, int threads)
    {
        var own = threads == 1 ? items : Math.Max(1, items / (2 * threads));
        (_items, _dealt, _run) = (items, own * threads, Math.Max(1, own / RunsPerPart));
        (_next, _end) = (own * thread, own * (thread + 1));
    }

    /// <returns>-1: all are taken.</returns>
    [MethodImpl(Inline)]
    public int Next(Workspace workspace)
    {
        if (_next == _end && _next < _items)
        {
            _next = _dealt + workspace.Take(_run);
            _end = _next + _run;
        }
        return _next < _items ? _next++ : -1;
    }
}
