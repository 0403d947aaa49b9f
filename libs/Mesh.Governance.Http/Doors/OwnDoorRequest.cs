namespace Mesh.Governance.Http.Doors;

/// <summary>The feature of a request that a door passes to the router behind it. No header can set it.</summary>
/// <param name="IsAlone">The machine has lost its home.</param>
/// <param name="Marks">Of the stream that the home has begun, without their prefix. Null: the client has had nothing yet.</param>
public sealed record OwnDoorRequest(bool IsAlone, IReadOnlyList<byte[]>? Marks = null)
{
    /// <summary>Set by a router that leaves out what the marks cover.</summary>
    public bool IsResumed { get; set; }
}
