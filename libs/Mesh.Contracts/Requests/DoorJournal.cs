namespace Mesh.Contracts.Requests;

/// <summary>
/// Lets a stream outlive its router. The home follows each batch of events with a mark that says how they came about.
/// The door keeps the marks, and hands them to the router behind it. No router takes a journal from the network,
/// so nobody can make one pass off a chosen text as its answer.
/// </summary>
public static class DoorJournal
{
    /// <summary>With the value <see cref="Version"/>, a request asks for marks, and a response has them.</summary>
    public const string Header = "x-mesh-journal", Version = "1";

    /// <summary>A mark begins with this, and ends like an event.</summary>
    public static ReadOnlySpan<byte> MarkPrefix => ":mesh "u8;

    /// <summary>The mark of an answer that no other router can go on with.</summary>
    public static ReadOnlySpan<byte> BoundMark => "null"u8;
}
