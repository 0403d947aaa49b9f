using System.Buffers;
using System.Buffers.Text;
using System.Text.Json;
using Mesh.Chat.Turns;
using Mesh.Contracts.Documents;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;
using Mesh.Store;

namespace Mesh.Features.Attachments;

/// <summary>An attached file with its text, or with the reason why it has none.</summary>
internal sealed class LoadedFile(SentFile sent)
{
    public SentFile Sent => sent;

    public string Name { get; set; } = sent.Name is { Length: > 0 } name ? name : sent.Id ?? "document";

    public Document? Document { get; set; }

    /// <summary>Sentences on what the model does not get of it.</summary>
    public string? Warning { get; set; }
}

/// <summary>Gets the texts of one request's files, within its limits.</summary>
internal sealed class FileLoader(DocumentCache cache, IDocuments stored, RequestOrigin origin)
{
    public const int MaxFiles = 100, MaxBytes = ImageLimits.RequestBytes, MaxCharacters = 16_000_000;

    private long _files, _bytes, _characters;

    /// <returns>One for each part, in their order.</returns>
    /// <exception cref="ApiException">A file of the question cannot be read, or the fault is not a file's.</exception>
    public async Task<LoadedFile[]> LoadAsync(IReadOnlyList<ImagePart> parts, CancellationToken cancellationToken)
    {
        LoadedFile[] files = [.. parts.Select(part => new LoadedFile((SentFile)part.Source))];
        // The question's come first and then the newest, so the limits leave out the oldest.
        foreach (var (part, file) in parts.Zip(files).Reverse().OrderBy(one => !one.First.IsInQuestion))
            try
            {
                file.Document = await ReadAsync(file, cancellationToken);
                file.Warning = file.Document.Warning;
            }
            catch (Exception fault) when (fault is IOException or StateStoreException)
            {
                throw new ApiException(
                    ErrorKind.Unavailable, $"The file '{file.Name}' cannot be read now. {fault.Message}", code: "file_unavailable")
                {
                    RetryAfter = TimeSpan.FromSeconds(5),
                };
            }
            catch (DocumentException fault) when (part.IsInQuestion)
            {
                throw ApiErrors.Invalid(file.Sent.Path, $"The file '{file.Name}' cannot be read. {fault.Message}", "invalid_file");
            }
            catch (Exception fault) when (!part.IsInQuestion
                && fault is DocumentException or ImageException or ApiException { Kind: ErrorKind.NotFound or ErrorKind.Invalid })
            {
                file.Warning = $"The file is left out. {fault.Message}";
            }
        return files;
    }

    private async Task<Document> ReadAsync(LoadedFile file, CancellationToken cancellationToken)
    {
        var sent = file.Sent;
        if (sent.Fault is { } fault)
            throw new DocumentException(fault);
        if (sent.Text is { } text)
            return new(text, [new(0)]) { Warning = sent.HasImages ? "Its images are left out." : null };
        if (++_files > MaxFiles)
            throw new DocumentException($"The request has too many files. The limit is {MaxFiles}.");
        CheckTotals();
        var (name, bytes) = sent.Id is { } id ? await ReadStoredAsync(id, cancellationToken)
            : (file.Name, Decode((await sent.LoadAsync(origin.ReserveBytes, cancellationToken)).Span));
        file.Name = sent.Name is { Length: > 0 } title ? title : name;
        _bytes += bytes.Length;
        CheckTotals();
        var document = await cache.ExtractAsync(origin.Caller.Id, name, bytes, cancellationToken);
        _characters += document.Text.Length;
        CheckTotals();
        // A small file may hold much text.
        origin.ReserveBytes?.Invoke((long)sizeof(char) * document.Text.Length);
        return document;
    }

    private async Task<(string, ReadOnlyMemory<byte>)> ReadStoredAsync(string id, CancellationToken cancellationToken)
    {
        var (name, bytes) = await stored.ReadFileAsync(origin.Caller, id, cancellationToken);
        origin.ReserveBytes?.Invoke(bytes.Length);
        return (name, bytes);
    }

    private void CheckTotals()
    {
        if (_bytes > MaxBytes || _characters > MaxCharacters)
            throw new DocumentException("The request's files are too large. "
                + $"Together they may have {MaxBytes >> 20} MiB, and {MaxCharacters / 1_000_000} million characters of text.");
    }

    /// <summary>The media type of a data URL is often wrong, and is ignored.</summary>
    private static ReadOnlyMemory<byte> Decode(ReadOnlySpan<byte> json)
    {
        if (json.Length <= "\"\"".Length)
            throw new DocumentException("It is empty, or no longer stored.");
        var buffer = new byte[json.Length];
        var reader = new Utf8JsonReader(json);
        reader.Read();
        try
        {
            var text = buffer.AsMemory(0, reader.CopyString(buffer));
            if (text.Span.StartsWith("data:"u8) && text.Span.IndexOf(";base64,"u8) is >= 0 and var mark)
                text = text[(mark + ";base64,".Length)..];
            if (Base64.DecodeFromUtf8InPlace(text.Span, out var length) == OperationStatus.Done)
                return text[..length];
        }
        catch (InvalidOperationException)
        {
            // Half a surrogate pair is no base64 either.
        }
        throw new DocumentException("It is not valid base64. Send the content of the file, and not its path or URL.");
    }
}
