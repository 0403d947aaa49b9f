using Mesh.Accounts.Users;
using Mesh.Store;

namespace Mesh.Features.Chats;

/// <summary>Ends the answers of deleted chats, and deletes the texts that the router keeps of them.</summary>
public sealed class ChatAnswers(IEnumerable<IAnswerData> stores, IUserJoins joins)
{
    /// <param name="answers">See <see cref="IAnswerData.ForgetAsync"/>.</param>
    /// <exception cref="StateStoreException">Some may be left.</exception>
    public async Task ForgetAsync(string owner, IReadOnlySet<string> answers, CancellationToken cancellationToken)
    {
        foreach (var store in stores)
            await store.ForgetAsync(joins.IdsOf(owner), answers, cancellationToken);
    }
}
