using Mesh.Features.Documents.Collections;
using Mesh.Store;

namespace Mesh.Features.Documents.Search;

/// <summary>The indexes of the collections that were searched last. Any other is built again from its passages. Safe for concurrent use.</summary>
public sealed class IndexCache : IUserData
{
    private const long MaxBytes = 1 << 30;
    private const int MaxIndexes = 1000;

    private readonly OrderedDictionary<string, CollectionIndex> _indexes = [];
    private readonly Database _database;

    public IndexCache(Database database, CollectionStore collections)
    {
        _database = database;
        collections.Deleted += id =>
        {
            lock (_indexes)
                _indexes.Remove(id);
        };
    }

    public string Name => "collections";

    public CollectionIndex Of(string collection)
    {
        lock (_indexes)
        {
            if (!_indexes.Remove(collection, out var index))
                index = new(_database, collection);
            var bytes = index.Bytes + _indexes.Values.Sum(other => other.Bytes);
            for (; _indexes.Count > 0 && (bytes > MaxBytes || _indexes.Count >= MaxIndexes); _indexes.RemoveAt(0))
                bytes -= _indexes.GetAt(0).Value.Bytes;
            return _indexes[collection] = index;
        }
    }

    /// <summary>An index has the words of a user who may have been deleted.</summary>
    public Task ReloadAsync(CancellationToken cancellationToken)
    {
        lock (_indexes)
            _indexes.Clear();
        return Task.CompletedTask;
    }
}
