using Mesh.Accounts.Keys;
using Mesh.Platform.Keys;

namespace Mesh.Accounts.Users;

/// <summary>Turns the credential that the authentication has found into its user, with that user's budget.</summary>
public sealed class UserResolver(UserDirectory directory, UserMoves moves, ApiKeys keys)
{
    private volatile Known? _known;

    /// <summary>The smallest budget among a user's keys holds for all their credentials, so that more of those buy no more tokens.</summary>
    public long? BudgetOf(string user)
    {
        var (all, joins) = (keys.List(), directory.Joins);
        if (_known is not { } known || known.Keys != all || known.Joins != joins)
            _known = known = new(all, joins, all.Where(key => key.Limits.TokensPerDay is not null).GroupBy(key => joins.PresentId(key.UserId))
                .ToDictionary(same => same.Key, same => same.Min(key => key.Limits.TokensPerDay)));
        return known.Budgets.GetValueOrDefault(user);
    }

    public async ValueTask<MeshIdentity> ResolveAsync(MeshIdentity identity, CancellationToken cancellationToken)
    {
        await directory.FollowAsync(cancellationToken);
        var (caller, key) = (identity.Caller, identity.Key);
        if (identity.Kind == CredentialKind.SignIn)
            directory.NoteSignIn(caller.Id, key!.Name);
        if (directory.Joins.Find(caller.Id) is { } ids)
        {
            if (caller.Id != ids[0])
                moves.Finish(caller.Id, ids[0]);
            caller = keys.CallerOf(ids) with { IsUntrustedMachine = caller.IsUntrustedMachine };
        }
        if (key is { IsAdmin: false } && BudgetOf(caller.Id) is { } budget && budget != key.Limits.TokensPerDay)
            key = key.WithBudget(budget);
        return ReferenceEquals(caller, identity.Caller) && ReferenceEquals(key, identity.Key) ? identity : new(identity.Kind, caller, key);
    }

    private sealed record Known(IReadOnlyList<ApiKey> Keys, Joins Joins, Dictionary<string, long?> Budgets);
}
