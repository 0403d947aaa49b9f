using System.Security.Cryptography;
using Mesh.Contracts.Documents;
using Mesh.Documents.Extraction;
using Mesh.Store;
using Microsoft.Extensions.Caching.Memory;

namespace Mesh.Features.Attachments;

/// <summary>
/// Extracts each attached file once for its user, though clients send it again with every turn. It keeps the texts in RAM only,
/// and a user's deletion drops them at every router. Safe for concurrent use.
/// </summary>
public sealed class DocumentCache : IUserData, IDisposable
{
    private const int MaxCharacters = 64 << 20, EntryCharacters = 512, SectionCharacters = 32;
    private static readonly TimeSpan KeptFor = TimeSpan.FromMinutes(30);
    private static readonly JournalTopic Deleted = new("attachments", 1024);

    private readonly MemoryCache _known = new(new MemoryCacheOptions { SizeLimit = MaxCharacters });
    private readonly Extractor _extractor;
    private readonly SharedJournal _shared;

    public DocumentCache(Extractor extractor, SharedJournal shared)
    {
        (_extractor, _shared) = (extractor, shared);
        shared.Follow<string[]>(Deleted, Forget);
    }

    /// <summary>It adds no list to an export: stored responses have the only attachments that are kept.</summary>
    public string Name => "responses";

    internal int Count => _known.Count;

    /// <inheritdoc cref="Extractor.ExtractAsync"/>
    public async Task<Document> ExtractAsync(string user, string name, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        var key = new Key(user, Path.GetExtension(name), Convert.ToHexString(SHA256.HashData(bytes.Span)));
        var (document, fault) = await _known.GetOrCreateAsync<(Document?, string?)>(key, async entry =>
        {
            (entry.Size, entry.SlidingExpiration) = (EntryCharacters, KeptFor);
            try
            {
                var read = await _extractor.ExtractAsync(name, bytes, isBackground: false, cancellationToken);
                entry.Size += read.Text.Length + (long)SectionCharacters * read.Sections.Count;
                return (read, null);
            }
            catch (DocumentException refusal)
            {
                // A file that ran into a limit would do so again in every turn.
                return (null, refusal.Message);
            }
        });
        return document ?? throw new DocumentException(fault!);
    }

    public Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        _shared.Add(Deleted, ids, isUrgent: true);
        Forget(ids);
        return Task.FromResult(0);
    }

    public void Dispose() => _known.Dispose();

    private void Forget(IReadOnlyList<string> users)
    {
        foreach (var key in _known.Keys.Cast<Key>().Where(key => users.Contains(key.User)))
            _known.Remove(key);
    }

    private sealed record Key(string User, string Extension, string Hash);
}
