using Mesh.Contracts.Documents;
using Mesh.Documents.Extraction.Child;
using Mesh.Documents.Extraction.Formats;

namespace Mesh.Documents.Extraction;

/// <summary>Reads the text of files, for every API and the console. It stores nothing. Safe for concurrent use.</summary>
/// <param name="program">The assembly whose program runs <see cref="ParserProgram"/>.</param>
public sealed class Extractor(TimeProvider time, string program = "Router.Api") : IDisposable
{
    // Background work has a child of its own, so nobody waits behind it. It gets more time, because it yields the processor.
    private readonly ParserPool _foreground = new(program, 2, TimeSpan.FromMinutes(2), isBackground: false, time);
    private readonly ParserPool _background = new(program, 1, TimeSpan.FromMinutes(10), isBackground: true, time);

    /// <param name="name">Its extension is a hint of the format.</param>
    /// <param name="isBackground">Nobody waits for it, so it gives way to the others.</param>
    /// <exception cref="DocumentException">The file is at fault, also where it takes too much time or memory.</exception>
    /// <exception cref="IOException">The file is not at fault, and may be tried again.</exception>
    public async Task<Document> ExtractAsync(string name, ReadOnlyMemory<byte> bytes, bool isBackground, CancellationToken cancellationToken)
    {
        var format = FileFormats.Of(name, bytes.Span);
        return format == FileFormat.Text ? PlainText.Read(bytes)
            : await (isBackground ? _background : _foreground).ParseAsync(format, bytes, cancellationToken);
    }

    public void Dispose()
    {
        _foreground.Dispose();
        _background.Dispose();
    }
}
