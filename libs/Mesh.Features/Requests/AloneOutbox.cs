using System.Globalization;
using System.Text;
using Mesh.Contracts.Records;
using Mesh.Features.Requests.Storage;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Files;

namespace Mesh.Features.Requests;

/// <inheritdoc cref="IAloneRecords"/>
/// <param name="folder">A file in it has the number of the last record that the home needs no more.</param>
public sealed class AloneOutbox(RequestStore store, string folder) : IAloneRecords
{
    private readonly string _path = Path.Combine(folder, "handed-over");
    private long _added = 1, _sent;
    private long? _through;

    public event Action? Added;

    public bool MayHaveAny => Interlocked.Read(ref _added) > Interlocked.Read(ref _sent);

    /// <summary>The store has got such a record.</summary>
    public void OnAdded()
    {
        Interlocked.Increment(ref _added);
        Added?.Invoke();
    }

    public async Task HandOverAsync(Func<AloneRecords, CancellationToken, Task> send, CancellationToken cancellationToken)
    {
        var added = Interlocked.Read(ref _added);
        _through ??= long.TryParse(BestEffort.Try(() => File.ReadAllText(_path)), CultureInfo.InvariantCulture, out var kept) ? kept : 0;
        // A database that was replaced has begun its numbers anew.
        if (_through > await store.ReadAsync(table => table.ReadLast(), cancellationToken))
            _through = 0;
        while (await store.ReadAsync(table => table.Read(new(After: _through), RequestOrder.Stored, AloneRecords.MaxCount, 0),
            cancellationToken) is [.., var last] page)
        {
            if (page.FindAll(record => record.Alone) is { Count: > 0 } alone)
                await send(new(alone), cancellationToken);
            _through = last.Number;
            // Without the file they are sent again, and the home knows them.
            BestEffort.Try(() =>
            {
                DurableFile.Write(_path, Encoding.UTF8.GetBytes($"{last.Number}"));
                return _path;
            });
        }
        Interlocked.Exchange(ref _sent, added);
    }
}
