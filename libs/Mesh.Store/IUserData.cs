using System.Text.Json;

namespace Mesh.Store;

/// <summary>
/// What a kind of users' data needs beyond its <see cref="Tables"/>: it is also in RAM or in files, or its export has a form of its own.
/// A user has several ids after a join. Calls throw <see cref="StateStoreException"/>, and repeating one does no harm.
/// </summary>
public interface IUserData
{
    /// <summary>The name of its list in an export, such as <c>memories</c>.</summary>
    string Name { get; }

    /// <summary>Writes what this router has buffered. It comes before each use of the tables.</summary>
    Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>The ids that have any outside the tables.</summary>
    Task<IReadOnlyCollection<string>> ListOwnersAsync(CancellationToken cancellationToken) => Task.FromResult<IReadOnlyCollection<string>>([]);

    /// <summary>Reads a part at a time. Null: the list is as <see cref="Owner.Export"/> declares it.</summary>
    IAsyncEnumerable<JsonElement>? ExportAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) => null;

    /// <summary>It comes before the deletion of the rows.</summary>
    /// <returns>How many it has deleted itself.</returns>
    Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken) => Task.FromResult(0);

    /// <summary>After a join, for the tables that do not <see cref="Owner.Moves"/>.</summary>
    Task MoveAsync(string from, string to, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Rows were deleted or moved.</summary>
    Task ReloadAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
