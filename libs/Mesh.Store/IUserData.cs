using System.Text.Json;

namespace Mesh.Store;

/// <summary>
/// One kind of data that belongs to users. Each feature that stores some adds one as a service, so an export or a deletion misses none.
/// A user has several ids after a join. Calls throw <see cref="StateStoreException"/>, and repeating one does no harm.
/// </summary>
public interface IUserData
{
    /// <summary>The name of its list in an export, such as <c>memories</c>.</summary>
    string Name { get; }

    /// <summary>The ids that have any, as far as the store can list them.</summary>
    Task<IReadOnlyCollection<string>> ListOwnersAsync(CancellationToken cancellationToken);

    /// <summary>Reads a part at a time.</summary>
    IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken);

    /// <returns>How many there were.</returns>
    Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken);

    /// <summary>After a join. A store that looks for all of a user's ids has nothing to do.</summary>
    Task MoveAsync(string from, string to, CancellationToken cancellationToken) => Task.CompletedTask;
}

/// <summary>The ids of the answers that a user got, as far as the request records go back.</summary>
public interface IRecordedAnswers
{
    IAsyncEnumerable<string> ReadIdsAsync(IReadOnlyList<string> owners, CancellationToken cancellationToken);
}
