using Mesh.Contracts.Records;
using Mesh.Features.Requests.Storage;

namespace Mesh.Features.Requests;

/// <summary>The records of this router, or of all that share its database. Safe for concurrent use.</summary>
public sealed class RequestLog(RequestStore store)
{
    private const int MaxTakenOver = 1024;

    /// <summary>The newest requests that machines have taken over. A home that was cut off may take minutes to notice that one has ended.</summary>
    private readonly Queue<(string Owner, string DoorId)> _takenOver = [];
    private readonly Lock _gate = new();

    public void Add(StoredRequest request)
    {
        lock (_gate)
            if (request.Record is not { Alone: false, DoorId: { } id } || !_takenOver.Contains((request.Owner, id)))
                store.Add(request);
    }

    /// <summary>Adds a machine's records, each in place of this mesh's own record of that request. Those that it has already are left out.</summary>
    public async Task TakeOverAsync(string owner, IReadOnlyList<RequestRecord> records, CancellationToken cancellationToken)
    {
        lock (_gate)
            foreach (var id in records.Select(record => record.DoorId).OfType<string>())
            {
                _takenOver.Enqueue((owner, id));
                if (_takenOver.Count > MaxTakenOver)
                    _takenOver.Dequeue();
            }
        // The machine sends them no more, so they are written first.
        await store.WriteAsync(table =>
        {
            var unknown = records.Where(record => !table.Read(new(Owner: owner, Id: record.Id), RequestOrder.Newest, 100, 0)
                .Exists(known => known.Alone && known.Seconds == record.Seconds)).ToList();
            foreach (var record in unknown.Where(record => record.DoorId is not null))
                table.DeleteTakenOver(owner, record.DoorId!);
            table.Add(unknown.Select(record => new StoredRequest(owner, record)));
            table.Trim();
        }, cancellationToken);
    }

    /// <summary>Everybody's that arrived in this time, both ends included, with background work. The oldest first.</summary>
    public Task<List<RequestRecord>> ReadAsync(DateTimeOffset since, DateTimeOffset until, CancellationToken cancellationToken) =>
        store.ReadAsync(table => table.Read(new(since, until), RequestOrder.Oldest, int.MaxValue, 0), cancellationToken);

    /// <summary>The arrival of the user's record at this place, counted from the filter's start or end.</summary>
    /// <returns>Null: there are fewer.</returns>
    public Task<DateTimeOffset?> FindArrivalAsync(RequestFilter filter, int place, bool fromEnd, CancellationToken cancellationToken) =>
        store.ReadAsync(table => table.FindArrival(filter, place, fromEnd), cancellationToken);

    /// <summary>The newest with this <see cref="RequestFilter.Id"/>.</summary>
    public Task<RequestRecord?> FindAsync(string id, CancellationToken cancellationToken) => store.ReadAsync(
        table => id is "" ? null : table.Read(new(Id: id), RequestOrder.Newest, 1, 0).FirstOrDefault(), cancellationToken);

    /// <summary>One page, and the days of the filter's owner and key.</summary>
    public Task<RequestList> ListAsync(RequestFilter filter, RequestOrder order, long limit, int offset, CancellationToken cancellationToken) =>
        store.ReadAsync(table => new RequestList(
            table.Read(filter, order, limit, offset), table.Count(filter), table.ReadDays(filter.Owner, filter.Key)),
            cancellationToken);

    /// <summary>Of users' answers that ended at <paramref name="since"/> or later. A lone router has none from before its start.</summary>
    /// <returns>With a later time where the older ones have had to make room.</returns>
    public Task<(DateTimeOffset From, List<TokenCounts> Counts)> ReadCountsAsync(
        DateTimeOffset since, CancellationToken cancellationToken) =>
        store.ReadAsync(table =>
        {
            var (own, added) = store.Observed;
            var from = table.Count(own) < added && table.Read(own, RequestOrder.Oldest, 1, 0) is [var oldest]
                && oldest.At > since ? oldest.At : since;
            return (from, table.ReadCounts(own, from));
        }, cancellationToken);
}
