using System.Runtime.CompilerServices;
using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Features.Requests.Storage;
using Mesh.Store;

namespace Mesh.Features.Requests;

public sealed class RequestData(IRequestStore store) : IUserData, IRecordedAnswers
{
    private const int PageSize = 1000;

    public string Name => "requests";

    public async Task<IReadOnlyCollection<string>> ListOwnersAsync(CancellationToken cancellationToken) =>
        await store.UseAsync(table => table.ReadOwners(), cancellationToken);

    public IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) =>
        ReadAsync(ids, cancellationToken).Select(record => JsonSerializer.SerializeToElement(record, RecordJson.Default.RequestRecord));

    public Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) =>
        store.UseAsync(table => ids.Sum(table.Delete), cancellationToken);

    public Task MoveAsync(string from, string to, CancellationToken cancellationToken) => store.UseAsync(table =>
    {
        table.Move(from, to);
        return true;
    }, cancellationToken);

    public IAsyncEnumerable<string> ReadIdsAsync(IReadOnlyList<string> owners, CancellationToken cancellationToken) =>
        ReadAsync(owners, cancellationToken).Select(record => record.Id);

    /// <summary>The newest first. A record that is added meanwhile shifts the pages, so those that were seen are left out.</summary>
    private async IAsyncEnumerable<RequestRecord> ReadAsync(IReadOnlyList<string> ids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var id in ids)
            for (var (offset, last) = (0, long.MaxValue); ; offset += PageSize)
            {
                var page = await store.UseAsync(table => table.Read(new(Owner: id), RequestOrder.Newest, PageSize, offset, cancellationToken), cancellationToken);
                foreach (var record in page.Where(record => record.Number < last))
                    yield return record;
                if (page.Count < PageSize)
                    break;
                last = Math.Min(last, page[^1].Number);
            }
    }
}
