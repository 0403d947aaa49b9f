using System.Runtime.CompilerServices;
using System.Text.Json;
using Mesh.Accounts.Usage.Storage;
using Mesh.Store;

namespace Mesh.Accounts.Usage;

public sealed class UsageData(UsageStore store, Budgets budgets) : IUserData
{
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    public string Name => "usage";

    public async Task<IReadOnlyCollection<string>> ListOwnersAsync(CancellationToken cancellationToken) =>
        await store.SearchAsync(table => table.ReadOwners(), cancellationToken);

    public async IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await budgets.FlushAsync(cancellationToken);
        foreach (var id in ids)
            foreach (var row in await store.SearchAsync(table => table.Read(new(DateOnly.MinValue, DateOnly.MaxValue, id)), cancellationToken))
                yield return JsonSerializer.SerializeToElement(row, Json);
    }

    public Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) => ChangeAsync(table => ids.Sum(table.Delete), cancellationToken);

    public Task MoveAsync(string from, string to, CancellationToken cancellationToken) => ChangeAsync(table =>
    {
        table.Move(from, to);
        return 0;
    }, cancellationToken);

    private async Task<int> ChangeAsync(Func<UsageTable, int> change, CancellationToken cancellationToken)
    {
        await budgets.FlushAsync(cancellationToken);
        var count = await store.UseAsync(change, cancellationToken);
        await budgets.ReloadAsync(cancellationToken);
        return count;
    }
}
