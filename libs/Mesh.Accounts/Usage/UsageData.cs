using System.Runtime.CompilerServices;
using System.Text.Json;
using Mesh.Accounts.Usage.Storage;
using Mesh.Store;

namespace Mesh.Accounts.Usage;

public sealed class UsageData(Database database, Budgets budgets) : IUserData
{
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    public string Name => "usage";

    public Task FlushAsync(CancellationToken cancellationToken) => budgets.FlushAsync(cancellationToken);

    public async IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var id in ids)
            foreach (var row in await database.SearchAsync(
                sql => new UsageTable(sql).Read(new(DateOnly.MinValue, DateOnly.MaxValue, id)), cancellationToken))
                yield return JsonSerializer.SerializeToElement(row, Json);
    }

    public Task ReloadAsync(CancellationToken cancellationToken) => budgets.ReloadAsync(cancellationToken);
}
