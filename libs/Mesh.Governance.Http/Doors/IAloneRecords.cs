using Mesh.Contracts.Records;

namespace Mesh.Governance.Http.Doors;

/// <summary>A local router's records of answers that were given alone, as far as the home lacks them. Safe for concurrent use.</summary>
public interface IAloneRecords
{
    /// <summary>Its handlers must not block.</summary>
    event Action? Added;

    /// <summary>False: there are none. It reads no file.</summary>
    bool MayHaveAny { get; }

    /// <summary>Hands them over in batches, the oldest first. One call at a time.</summary>
    /// <param name="send">If it throws, that batch and the later ones stay.</param>
    Task HandOverAsync(Func<AloneRecords, CancellationToken, Task> send, CancellationToken cancellationToken);
}
