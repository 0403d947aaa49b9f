using System.ComponentModel;
using Mesh.Accounts.Keys;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;
using Mesh.Platform.Texts;

namespace Mesh.Accounts.Users;

public sealed record CredentialView([property: Description("`key`, `machine`, `untrusted machine`, `sign-in` or `local`.")] string Kind, string Name);

public sealed record UserView(
    string Id, string Name, [property: Description("With those of the users who were joined to this one.")] IReadOnlyList<string> Ids,
    [property: Description("Empty: all were revoked, and only data is left.")] IReadOnlyList<CredentialView> Credentials, long? TokensPerDay);

/// <summary>All users: those who have a credential, and those who have left data.</summary>
public sealed class UserList(UserDirectory directory, UserResolver budgets, ApiKeys keys, IMeshNode node, UserData data)
{
    private const int MaxNamed = 5;

    public async Task<List<UserView>> ReadAsync(CancellationToken cancellationToken)
    {
        await directory.RefreshAsync(cancellationToken);
        var (joins, signIns) = (directory.Joins, await directory.ReadSignInsAsync(cancellationToken));
        var credentials = CredentialsOf(signIns).ToLookup(one => joins.PresentId(one.Id), one => one.View);
        HashSet<string> ids = [.. credentials.Select(same => same.Key)];
        ids.UnionWith((await data.ListOwnersAsync(cancellationToken)).Where(UserIds.IsId).Select(joins.PresentId));
        ids.ExceptWith(LocalTokens.Services.Select(Caller.IdOfService));
        return [.. ids.Select(id => new UserView(id, NameOf(id), joins.Find(id) ?? [id], [.. credentials[id]], budgets.BudgetOf(id)))
            .OrderBy(user => user.Name, StringComparer.OrdinalIgnoreCase).ThenBy(user => user.Id, StringComparer.Ordinal)];

        string NameOf(string id) => id == UserIds.Local ? UserIds.LocalName : signIns.GetValueOrDefault(id) ?? Caller.NameOf(id);
    }

    /// <param name="given">An id, or the name of a user or of a credential.</param>
    /// <exception cref="ApiException">404: there is no such user. 409: the name means several.</exception>
    public static UserView Find(List<UserView> users, string given, string parameter)
    {
        var name = Nfc.Of(given);
        // Ids go first, because a provider's user can choose any name.
        var found = UserIds.IsId(given) ? users.FindAll(user => user.Ids.Contains(given))
            : users.FindAll(user => Nfc.Of(user.Name) == name || user.Name == Caller.NameOfMachine(name)
                || user.Credentials.Any(one => Nfc.Of(one.Name) == name));
        return found switch
        {
            [var only] => only,
            [] => throw ApiErrors.NotFound("There is no such user. `mesh users list` shows them all.", parameter, "user_not_found"),
            _ => throw new HttpException(StatusCodes.Status409Conflict,
                $"{found.Count} users have that name. Give an id, such as {string.Join(" or ", found.Take(MaxNamed).Select(user => $"'{user.Id}'"))}.",
                "ambiguous_user"),
        };
    }

    private IEnumerable<(string Id, CredentialView View)> CredentialsOf(Dictionary<string, string> signIns)
    {
        // The owner's session is this user too.
        if (!keys.Required || node.Genesis is { IsDevelopment: true })
            yield return (UserIds.Local, new("local", UserIds.LocalName));
        foreach (var key in keys.List().Where(key => key.Role != ApiKeyRole.Invitation))
            yield return (key.UserId, new("key", key.Name));
        foreach (var machine in node.Configuration?.Machines?.Where(machine => machine.HasDoor) ?? [])
            yield return (Caller.IdOfMachine(machine.Name, machine.Key), new(machine.Own ? "machine" : "untrusted machine", machine.Name));
        foreach (var (id, name) in signIns)
            yield return (id, new("sign-in", name));
    }
}
