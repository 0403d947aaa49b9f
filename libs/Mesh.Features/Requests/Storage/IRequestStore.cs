namespace Mesh.Features.Requests.Storage;

/// <summary>Where the records are. A request never waits for it. Safe for concurrent use.</summary>
public interface IRequestStore
{
    /// <summary>While the store hangs, further records are lost.</summary>
    const int MaxWaiting = 10_000;

    /// <summary>The users' records that observations cover, and how many there would be if none had made room. Only within <see cref="UseAsync"/>.</summary>
    (RequestFilter Filter, long Added) Observed { get; }

    void Add(StoredRequest request);

    /// <summary>The table has all that this router added before.</summary>
    /// <exception cref="Mesh.Contracts.Requests.ApiException">503: the store does not answer.</exception>
    Task<T> UseAsync<T>(Func<RequestTable, T> use, CancellationToken cancellationToken);
}
