namespace Mesh.Features;

public static class MemoryNotes
{
    /// <summary>The field of a response's <c>mesh</c> that lists the memories it used.</summary>
    public const string Used = "memories";

    /// <summary>The field of a response's <c>mesh</c> that is true if the model did not get a matching memory.</summary>
    public const string LeftOut = "memories_left_out";
}
