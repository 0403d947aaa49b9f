using Mesh.Contracts.Documents;
using Mesh.Platform.Keys;

namespace Mesh.Features;

/// <summary>
/// The files and collections that a caller may read. Calls throw <see cref="Contracts.Requests.ApiException"/> for any other, as if it did
/// not exist, and <see cref="Store.StateStoreException"/>.
/// </summary>
public interface IDocuments
{
    /// <summary>Only checks that the caller may search these.</summary>
    Task RequireAsync(Caller caller, IReadOnlyList<string> collections, CancellationToken cancellationToken);

    /// <param name="questions">A passage counts with the one that it suits best.</param>
    /// <returns>The best first. Ten at most, unless the query says otherwise.</returns>
    Task<IReadOnlyList<FoundPassage>> SearchAsync(
        Caller caller, DocumentQuery query, IReadOnlyList<string> questions, CancellationToken cancellationToken);

    /// <summary>Which of these files are still in a collection that the caller may search. It throws for none of them.</summary>
    Task<IReadOnlySet<string>> FindSearchableAsync(Caller caller, IReadOnlyCollection<string> fileIds, CancellationToken cancellationToken);

    /// <summary>One of the caller's own files.</summary>
    Task<(string Name, byte[] Bytes)> ReadFileAsync(Caller caller, string fileId, CancellationToken cancellationToken);
}
