namespace Mesh.Contracts.Documents;

/// <summary>The text of a file.</summary>
/// <param name="Text">As a model reads it. Lines end with \n, a blank line ends a paragraph, and a form feed ends a page.</param>
/// <param name="Sections">In the order of their starts. The first starts at 0, and each ends where the next starts.</param>
public sealed record Document(string Text, IReadOnlyList<Section> Sections)
{
    /// <summary>Of a file that is read, in bytes.</summary>
    public const int MaxBytes = 64 << 20;

    /// <summary>A sentence on what was left out, such as scanned pages.</summary>
    public string? Warning { get; init; }
}

/// <summary>A part of a text that lies on one page and under one heading.</summary>
/// <param name="Page">A page or slide, from 1. 0: the format has none.</param>
/// <param name="Heading">With the headings above it, as in "Travel > Trains", or the name of a sheet.</param>
/// <param name="IsTable">Each line is a row, and the first names the columns.</param>
public readonly record struct Section(int Start, int Page = 0, string Heading = "", bool IsTable = false);

/// <summary>The text of a file cannot be read. The message is a sentence with the cause, and does not name the file.</summary>
/// <param name="isUnsupported">Its format is not read at all. Otherwise this one file is scanned, locked, damaged, empty or too large.</param>
public sealed class DocumentException(string message, bool isUnsupported = false) : Exception(message)
{
    /// <summary>As OpenAI's vector stores name it.</summary>
    public string Code => isUnsupported ? "unsupported_file" : "invalid_file";
}
