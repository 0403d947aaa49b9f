using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Features.Responses;
using Mesh.Store;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>What a request goes on from: the responses before it, and the single items it names.</summary>
internal sealed class ResponseHistory(ResponseStore store)
{
    private const int MaxBefore = 128, MaxReferences = 128, AtOnce = 8;
    private const long MaxCharacters = 4 << 20;

    /// <summary>The owner's response, or null. Notes stand in place of images that were evicted.</summary>
    /// <exception cref="ApiException">503: the store does not answer.</exception>
    public async Task<StoredResponse?> FindAsync(string id, ResponseOwner owner, CancellationToken cancellationToken)
    {
        if (!ItemIds.IsResponse(id))
            return null;
        try
        {
            if (await store.LoadAsync(id, cancellationToken) is not { } stored || !owner.Owns(stored))
                return null;
            return stored.Images is { Count: > 0 } images && !await store.HasImagesAsync(id, images, cancellationToken)
                ? stored with { Input = [.. stored.Input.Select((item, i) => ItemImages.WithNotes(item, stored.ImagesOf(i)))], Images = null }
                : stored;
        }
        catch (StateStoreException e)
        {
            throw Unavailable(e);
        }
    }

    /// <summary>The responses up to and with <paramref name="previous"/>, oldest first.</summary>
    /// <exception cref="ApiException">400: one of them is gone, or they are too many. 503: the store does not answer.</exception>
    public async Task<Past> LoadAsync(string? previous, ResponseOwner owner, CancellationToken cancellationToken)
    {
        if (previous is null)
            return new([], []);
        var last = await FindAsync(previous, owner, cancellationToken) ?? throw Gone(previous);
        if (last.Before.Count >= MaxBefore)
            throw ApiErrors.Invalid("previous_response_id",
                $"Invalid 'previous_response_id': a conversation can have at most {MaxBefore} responses. Send its items as 'input' instead.", "conversation_too_long");
        var before = new StoredResponse[last.Before.Count];
        var characters = 0L;
        await Parallel.ForEachAsync(Enumerable.Range(0, before.Length), new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken }, async (i, token) =>
        {
            before[i] = await FindAsync(last.Before[i], owner, token) ?? throw Gone(last.Before[i]);
            if (Interlocked.Add(ref characters, Size(before[i])) > MaxCharacters)
                throw ApiErrors.Invalid("previous_response_id",
                    $"Invalid 'previous_response_id': the conversation has more than {MaxCharacters} characters. Send its items as 'input' instead.",
                    "conversation_too_long");
        });
        string[] ids = [.. last.Before, previous];
        return new(ids, [.. before.Append(last).SelectMany((response, r) => response.Input.Concat(response.Output)
            .Select((item, i) => ResponseImages.Attach(ConversationItem.Read(item, "previous_response_id"), store, ids[r], response, i)))]);
    }

    /// <summary><paramref name="input"/> with the items that it only names.</summary>
    /// <exception cref="ApiException">404: there is no such item. 503: the store does not answer.</exception>
    public async Task<IReadOnlyList<ConversationItem>> ResolveAsync(IReadOnlyList<ConversationItem> input, ResponseOwner owner, CancellationToken cancellationToken)
    {
        if (input.All(i => i.Kind != ItemKind.Reference))
            return input;
        var known = new Dictionary<string, StoredResponse?>();
        var items = new List<ConversationItem>();
        foreach (var (index, item) in input.Index())
        {
            if (item.Kind != ItemKind.Reference)
            {
                items.Add(item);
                continue;
            }
            StoredResponse? holder = null;
            if (ItemIds.TryResponseOf(item.Id!, out var response) && !known.TryGetValue(response, out holder))
            {
                if (known.Count == MaxReferences)
                    throw ApiErrors.Invalid($"input[{index}]", $"Invalid 'input': it refers to items of more than {MaxReferences} responses.", "array_above_max_length");
                known[response] = holder = await FindAsync(response, owner, cancellationToken);
            }
            var (place, found) = holder?.Input.Concat(holder.Output).Index().FirstOrDefault(i => i.Item.GetProperty("id").ValueEquals(item.Id)) ?? default;
            items.Add(found.ValueKind == JsonValueKind.Object
                ? ResponseImages.Attach(ConversationItem.Read(found, $"input[{index}]"), store, response!, holder!, place)
                : throw ApiErrors.NotFound($"Item with id '{item.Id}' not found. Items are stored only when 'store' is true.", $"input[{index}].id"));
        }
        return items;
    }

    public static ApiException Unavailable(StateStoreException e) =>
        new(ErrorKind.Unavailable, $"Stored responses are unavailable. {e.Message}", code: "state_unavailable") { RetryAfter = TimeSpan.FromSeconds(5) };

    private static ApiException Gone(string id) =>
        ApiErrors.Invalid("previous_response_id", $"Previous response with id '{(id.Length <= 64 ? id : id[..64])}' not found.", "previous_response_not_found");

    private static long Size(StoredResponse response) => response.Input.Concat(response.Output).Sum(i => (long)i.GetRawText().Length);

    /// <param name="Responses">Their ids.</param>
    /// <param name="Items">All their items.</param>
    internal sealed record Past(IReadOnlyList<string> Responses, IReadOnlyList<ConversationItem> Items);
}
