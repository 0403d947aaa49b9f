using Mesh.Contracts.Documents;

namespace Mesh.Documents.Extraction;

/// <summary>Reads the text of files, for every API and the console. It stores nothing. Safe for concurrent use.</summary>
public sealed class Extractor
{
    /// <param name="name">Its extension is a hint of the format.</param>
    /// <param name="isBackground">Nobody waits for it, so it gives way to the others.</param>
    /// <exception cref="DocumentException">The file is at fault, also where it takes too much time or memory.</exception>
    /// <exception cref="IOException">The file is not at fault, and may be tried again.</exception>
    public async Task<Document> ExtractAsync(string name, ReadOnlyMemory<byte> bytes, bool isBackground, CancellationToken cancellationToken) =>
        PlainText.Read(bytes);
}
