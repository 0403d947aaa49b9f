namespace Mesh.Features;

/// <summary>The fields of a response's <c>mesh</c> about its attached files.</summary>
public static class FileNotes
{
    /// <summary>The names of the files of which the model got only excerpts.</summary>
    public const string Searched = "searched_files";

    /// <summary>Sentences on the files that were left out, or parts of them.</summary>
    public const string Warnings = "file_warnings";
}
