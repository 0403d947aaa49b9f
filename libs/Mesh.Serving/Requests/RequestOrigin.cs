using Mesh.Contracts.Records;
using Mesh.Platform.Keys;

namespace Mesh.Serving.Requests;

/// <summary>Who has sent a request, and by which way. It is a copy, so it may outlive the connection.</summary>
public sealed record RequestOrigin(MeshIdentity Identity)
{
    public Caller Caller => Identity.Caller;

    /// <summary>The <c>x-request-id</c> that its client is told.</summary>
    public string? RequestId { get; init; }

    /// <summary>The answers of its API have an id.</summary>
    public bool ShowsId { get; init; } = true;

    /// <summary>The machine through whose door it came. Null: it came to the router itself.</summary>
    public string? Machine { get; init; }

    /// <inheritdoc cref="RequestRecord.DoorId"/>
    public string? DoorId { get; init; }

    /// <summary>Its machine has lost its home, and answers by itself.</summary>
    public bool IsAlone { get; init; }

    /// <summary>Set where a machine's door has asked the home first.</summary>
    public HomeAttempt? Home { get; init; }

    /// <summary>Another mesh asks, for all its users with one key.</summary>
    public bool IsOtherMesh { get; init; }

    /// <summary>It is a line of a batch.</summary>
    public bool IsBatch { get; init; }

    /// <summary>The client's own name for the request, which is the same in each attempt.</summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>The client may have sent it before.</summary>
    public bool MayBeRepeated { get; init; }

    /// <summary>The size of its body. 0: it is not known.</summary>
    public long BodyBytes { get; init; }

    /// <summary>Counts further bytes that the request keeps in memory, and refuses it if there is no room for them.</summary>
    public Action<long>? ReserveBytes { get; init; }
}
