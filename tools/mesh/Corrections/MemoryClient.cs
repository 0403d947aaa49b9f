using System.Text.Json;
using Mesh.Tool.Client;

namespace Mesh.Tool.Corrections;

/// <summary>A router's routes under <c>mesh/memories</c>.</summary>
internal sealed class MemoryClient(GovernanceClient router)
{
    private const string Route = "mesh/memories";
    private const int MaxBatch = 1000, MaxBatchBytes = 512 << 10, MaxId = 64;

    /// <summary>A model may have to load and read the questions.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromMinutes(5);

    public GovernanceClient Router => router;

    public async Task<StoredMemory> AddAsync(NewMemory memory, CancellationToken cancellationToken) =>
        Read(await router.PostAsync(Route, Json(memory), cancellationToken, WriteTimeout));

    /// <summary>Stores the memories from <paramref name="first"/> on that fit into one request.</summary>
    /// <returns>Their number, at least 1, and the embedding model that the router suggests.</returns>
    public async Task<(int Count, string? Embedder)> AddBatchAsync(List<NewMemory> memories, int first, CancellationToken cancellationToken)
    {
        var bytes = 0;   // the JSON is ASCII
        string[] batch = [.. memories.Skip(first).Take(MaxBatch).Select(Json).TakeWhile((json, i) => (bytes += json.Length + 1) <= MaxBatchBytes || i == 0)];
        var added = await router.PostAsync(Route, $$"""{"memories":[{{string.Join(',', batch)}}]}""", cancellationToken, WriteTimeout);
        return (batch.Length, router.Read(added, MemoryWire.Default.MemoryPage).Data.FirstOrDefault()?.SuggestedEmbedder);
    }

    /// <summary>Oldest first, so that an import of the list keeps which one is newer.</summary>
    public async Task<List<StoredMemory>> ListAsync(string? text, CancellationToken cancellationToken)
    {
        var (all, seen) = (new List<StoredMemory>(), new HashSet<string>());
        var path = $"{Route}?limit={MaxBatch}{(string.IsNullOrEmpty(text) ? "" : $"&query={Uri.EscapeDataString(text)}")}";
        MemoryPage page;
        do
        {
            page = await router.GetAsync(all is [.., var last] ? $"{path}&after={Uri.EscapeDataString(last.Id)}" : path, MemoryWire.Default.MemoryPage, cancellationToken);
            if (!page.Data.All(memory => seen.Add(memory.Id)))
                throw router.Foreign("It lists a memory twice.");
            all.AddRange(page.Data);
        }
        while (page is { HasMore: true, Data.Length: > 0 });
        all.Reverse();
        return all;
    }

    /// <summary>An own or a shared one.</summary>
    public async Task<StoredMemory> GetAsync(string id, CancellationToken cancellationToken) => await FindAsync(PathOf(id), cancellationToken)
        ?? throw new ToolException(ExitCode.Refused, $"There is no memory {id} for this API key. `mesh remember list` shows the memories.");

    /// <returns>Null if it was deleted or replaced, or is not offered.</returns>
    public Task<StoredMemory?> FindOfferAsync(string hash, CancellationToken cancellationToken) => FindAsync($"{Route}/offers/{Uri.EscapeDataString(hash)}", cancellationToken);

    public Task OfferAsync(string id, CancellationToken cancellationToken) => router.PostAsync($"{PathOf(id)}/offer", "{}", cancellationToken);

    public Task DeleteAsync(string id, CancellationToken cancellationToken) => router.RemoveAsync(PathOf(id), cancellationToken);

    public async Task<int> DeleteAllAsync(CancellationToken cancellationToken) =>
        router.Read(await router.DeleteAsync($"{Route}?all=true", cancellationToken, WriteTimeout), MemoryWire.Default.DeletedMemories).Deleted;

    private async Task<StoredMemory?> FindAsync(string path, CancellationToken cancellationToken) =>
        await router.FindBytesAsync(path, cancellationToken) is { } found ? Read(router.Json(found)) : null;

    private StoredMemory Read(JsonElement json) => router.Read(json, MemoryWire.Default.StoredMemory);

    private static string Json(NewMemory memory) => JsonSerializer.Serialize(memory, MemoryWire.Default.NewMemory);

    private static string PathOf(string id) => id.Length <= MaxId && id.StartsWith("mem_", StringComparison.Ordinal) && id.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-')
        ? $"{Route}/{id}" : throw ToolException.Usage($"'{id}' is not a memory's id. An id begins with mem_, as `mesh remember list` shows it.");
}
