using Mesh.Platform.Keys;
using Router.Api.Http.Security;

namespace Router.Api.Features.Users;

/// <summary>Turns the credential that the authentication has found into its user, with that user's budget.</summary>
internal sealed class UserMiddleware(UserDirectory directory, UserMoves moves, ApiKeys keys)
{
    private volatile Known? _known;

    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        // A probe or a halt must not wait for a store.
        if (RateLimits.IsOfUser(context.Request.Path))
        {
            await directory.FollowAsync(context.RequestAborted);
            Resolve(context);
        }
        await next(context);
    }

    /// <summary>The smallest budget among a user's keys holds for all their credentials, so that more of those buy no more tokens.</summary>
    public long? BudgetOf(string user)
    {
        var (all, joins) = (keys.List(), directory.Joins);
        if (_known is not { } known || known.Keys != all || known.Joins != joins)
            _known = known = new(all, joins, all.Where(key => key.Limits.TokensPerDay is not null).GroupBy(key => joins.PresentId(key.UserId))
                .ToDictionary(same => same.Key, same => same.Min(key => key.Limits.TokensPerDay)));
        return known.Budgets.GetValueOrDefault(user);
    }

    private void Resolve(HttpContext context)
    {
        var (caller, key) = (Caller.Of(context), Authentication.KeyOf(context));
        // A key that was made for such a user has its own name.
        if (key is not null && Caller.IsOfSignIn(caller.Id) && !keys.List().Any(one => one.Hash == key.Hash))
            directory.NoteSignIn(caller.Id, key.Name);
        if (directory.Joins.Find(caller.Id) is { } ids)
        {
            if (caller.Id != ids[0])
                moves.Finish(caller.Id, ids[0]);
            context.Items[typeof(Caller)] = caller = keys.CallerOf(ids) with { IsUntrustedMachine = caller.IsUntrustedMachine };
        }
        if (key is { IsAdmin: false } && BudgetOf(caller.Id) is { } budget && budget != key.Limits.TokensPerDay)
            context.Items[typeof(Authentication)] = key with { Limits = key.Limits with { TokensPerDay = budget } };
    }

    private sealed record Known(IReadOnlyList<ApiKey> Keys, Joins Joins, Dictionary<string, long?> Budgets);
}
