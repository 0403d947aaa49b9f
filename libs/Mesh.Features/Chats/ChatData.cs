using System.Runtime.CompilerServices;
using System.Text.Json;
using Mesh.Features.Chats.Storage;
using Mesh.Store;

namespace Mesh.Features.Chats;

/// <summary>A user's chats for an admin. An export lists the chats, and then their images in base64, so that no item is large.</summary>
public sealed class ChatData(ChatStore store) : IUserData
{
    private const int ChatsPerRead = 200;

    public string Name => "chats";

    public async IAsyncEnumerable<JsonElement> ExportAsync(IReadOnlyList<string> ids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var owner in ids)
        {
            var left = (await store.ReadAsync(owner, rows => rows.ChangedAfter(0), cancellationToken) ?? [])
                .Where(chat => !chat.Deleted).Select(chat => (chat.Id, After: 0L)).ToList();
            while (left.Count > 0)
            {
                var wanted = left[..Math.Min(left.Count, ChatsPerRead)];
                var page = await store.ReadAsync(owner, wanted, cancellationToken);
                foreach (var chat in page)
                    yield return Json(new { chat.Id, chat.Title, chat.At, chat.Leaf, chat.Messages });
                left.RemoveRange(0, page.Count == 0 ? wanted.Count : wanted.FindIndex(one => one.Id == page[^1].Id) + 1);
            }
            foreach (var (chat, image) in await store.ReadAsync(owner, rows => rows.ListImages(), cancellationToken) ?? [])
                if (await store.ReadAsync(owner, rows => rows.ReadImage(image), cancellationToken) is { } data)
                    yield return Json(new { chat, image, data });
        }
    }

    public async Task<int> DeleteAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        var count = 0;
        foreach (var owner in ids)
            count += await store.TurnOffAsync(owner, null, cancellationToken) ?? 0;
        return count;
    }

    public Task MoveAsync(string from, string to, CancellationToken cancellationToken) => store.MoveAsync(from, to, cancellationToken);

    private static JsonElement Json<T>(T value) => JsonSerializer.SerializeToElement(value, JsonSerializerOptions.Web);
}
