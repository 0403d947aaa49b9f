using Mesh.Contracts.Records;
using Router.Api.Features.Requests.Storage;

namespace Router.Api.Features.Requests;

/// <summary>The records of this router, or of all that share its database. Safe for concurrent use.</summary>
internal sealed class RequestLog(IRequestStore store)
{
    public void Add(StoredRequest request) => store.Add(request);

    /// <summary>Everybody's that arrived in this time, both ends included, with background work. The oldest first.</summary>
    public Task<List<RequestRecord>> ReadAsync(DateTimeOffset since, DateTimeOffset until, CancellationToken cancellationToken) =>
        store.UseAsync(table => table.Read(new(since, until), RequestOrder.Oldest, int.MaxValue, 0, cancellationToken), cancellationToken);

    /// <summary>The newest with this <see cref="RequestFilter.Id"/>.</summary>
    public Task<RequestRecord?> FindAsync(string id, CancellationToken cancellationToken) => store.UseAsync(
        table => id is "" ? null : table.Read(new(Id: id), RequestOrder.Newest, 1, 0, cancellationToken).FirstOrDefault(), cancellationToken);

    /// <summary>One page, and the days of the filter's owner and key.</summary>
    public Task<RequestList> ListAsync(RequestFilter filter, RequestOrder order, long limit, int offset, CancellationToken cancellationToken) =>
        store.UseAsync(table => new RequestList(
            table.Read(filter, order, limit, offset, cancellationToken), table.Count(filter), table.ReadDays(filter.Owner, filter.Key)),
            cancellationToken);

    /// <summary>Of users' answers that ended at <paramref name="since"/> or later. A lone router has none from before its start.</summary>
    /// <returns>With a later time where the older ones have had to make room.</returns>
    public Task<(DateTimeOffset From, List<TokenCounts> Counts)> ReadCountsAsync(
        DateTimeOffset since, CancellationToken cancellationToken) =>
        store.UseAsync(table =>
        {
            var (own, added) = store.Observed;
            var from = table.Count(own) < added && table.Read(own, RequestOrder.Oldest, 1, 0, cancellationToken) is [var oldest]
                && oldest.At > since ? oldest.At : since;
            return (from, table.ReadCounts(own, from, cancellationToken));
        }, cancellationToken);
}
