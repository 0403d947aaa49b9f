using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Mesh.Contracts.Texts;
using Mesh.Tool.Client;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Documents;

/// <summary>The collections that a router shows to the caller.</summary>
internal sealed class DocumentClient(GovernanceClient router)
{
    private const string Stores = "v1/vector_stores";

    /// <summary>For a large file on a slow line, a large deletion, or an embedding model that must load.</summary>
    private static readonly TimeSpan MoreTime = TimeSpan.FromMinutes(10);

    public Task<List<Collection>> ListAsync(CancellationToken cancellationToken) =>
        AllAsync(Stores, DocumentWire.Default.ListingCollection, cancellationToken);

    public Task<Collection> GetAsync(Collection collection, CancellationToken cancellationToken) =>
        router.GetAsync(PathOf(collection), DocumentWire.Default.Collection, cancellationToken);

    /// <param name="name">Or an id.</param>
    /// <exception cref="ToolException">It names none, or several.</exception>
    public async Task<Collection> FindAsync(string name, CancellationToken cancellationToken)
    {
        var all = await ListAsync(cancellationToken);
        string[] names = [.. all.Select(one => one.Name).Distinct().Order()];
        return Find(all, name) ?? throw ToolException.Usage($"There is no collection '{name}'. " + (
            names is [] ? "`mesh docs add FOLDER` makes one."
            : Spelling.Nearest(names, name) is { } near ? $"Did you mean '{near}'?" : $"Collections: {Plain.Some(names)}."));
    }

    /// <summary>As <see cref="FindAsync"/>, for a change.</summary>
    public async Task<Collection> FindOwnAsync(string name, CancellationToken cancellationToken) =>
        await FindAsync(name, cancellationToken) is var found && found.Mesh.Own ? found
            : throw ToolException.Refused($"'{found.Name}' belongs to {found.Mesh.Owner}. Only its owner can change it.");

    /// <summary>One's own collection wins over a shared one.</summary>
    /// <exception cref="ToolException">Several have this name.</exception>
    public static Collection? Find(IEnumerable<Collection> all, string name)
    {
        var named = all.Where(one => one.Id == name || one.Name == name).ToLookup(one => one.Mesh.Own);
        Collection[] found = [.. named[named.Contains(true)]];
        return found.Length <= 1 ? found.FirstOrDefault() : throw ToolException.Usage($"Several collections are called '{name}'. Give an id: "
            + $"{Plain.Some([.. found.Select(one => $"{one.Id} (owner {one.Mesh.Owner}, files {one.FileCounts.Total})")])}.");
    }

    public async Task<Collection> CreateAsync(string name, CancellationToken cancellationToken) => router.Read(
        await router.PostAsync(Stores, new JsonObject { ["name"] = name }.ToJsonString(), cancellationToken), DocumentWire.Default.Collection);

    public async Task<Collection> ShareAsync(Collection collection, Sharing sharing, CancellationToken cancellationToken) => router.Read(
        await router.PutAsync(
            $"{OwnPathOf(collection)}/sharing", JsonSerializer.Serialize(sharing, DocumentWire.Default.Sharing), cancellationToken),
        DocumentWire.Default.Collection);

    public Task DeleteAsync(Collection collection, CancellationToken cancellationToken) =>
        router.DeleteAsync(PathOf(collection), cancellationToken, MoreTime);

    public async Task<CollectionFile[]> FilesAsync(Collection collection, CancellationToken cancellationToken) =>
    [
        .. (await AllAsync($"{PathOf(collection)}/files", DocumentWire.Default.ListingCollectionFile, cancellationToken))
            .OrderBy(file => file.Mesh.Filename, StringComparer.Ordinal),
    ];

    public Task UploadAsync(Collection collection, string name, byte[] bytes, CancellationToken cancellationToken) =>
        router.PutAsync($"{OwnPathOf(collection)}/files?name={Uri.EscapeDataString(name)}", bytes, cancellationToken, MoreTime);

    public Task RemoveAsync(Collection collection, CollectionFile file, CancellationToken cancellationToken) =>
        router.RemoveAsync($"{PathOf(collection)}/files/{Uri.EscapeDataString(file.Id)}", cancellationToken);

    /// <returns>With the router's own form of them.</returns>
    public async Task<(SearchResult[] Results, JsonElement Json)> SearchAsync(
        Collection collection, string words, int count, CancellationToken cancellationToken)
    {
        var query = new JsonObject { ["query"] = words, ["max_num_results"] = count };
        var found = await router.PostAsync($"{PathOf(collection)}/search", query.ToJsonString(), cancellationToken, MoreTime);
        return (router.Read(found, DocumentWire.Default.ListingSearchResult).Data, found.GetProperty("data"));
    }

    public async Task<List<T>> AllAsync<T>(string path, JsonTypeInfo<Listing<T>> type, CancellationToken token, string order = "asc")
    {
        List<T> all = [];
        for (var after = ""; ;)
        {
            var page = await router.GetAsync($"{path}?limit=100&order={order}{after}", type, token);
            all.AddRange(page.Data);
            if (page is not { HasMore: true, LastId: { } last })
                return all;
            after = $"&after={Uri.EscapeDataString(last)}";
        }
    }

    private static string PathOf(Collection collection) => $"{Stores}/{Uri.EscapeDataString(collection.Id)}";

    private static string OwnPathOf(Collection collection) => $"mesh/collections/{Uri.EscapeDataString(collection.Id)}";
}
