using Mesh.Accounts.Usage;
using Mesh.Accounts.Users;
using Mesh.Platform.Keys;
using Router.Api.Http.Errors;
using Router.Api.Http.Security;

namespace Router.Api;

/// <summary>The last middleware. It turns a credential into its user, holds them to their rate, and tells them what is left of their budget.</summary>
internal sealed class UserLimits(RequestDelegate next, UserResolver users, RateLimits rates, Budgets budgets, TimeProvider time)
{
    public async Task InvokeAsync(HttpContext context)
    {
        // A probe or a halt must not wait for a store.
        if (RateLimits.IsOfUser(context) && MeshIdentity.Of(context) is { } shown
            && await users.ResolveAsync(shown, context.RequestAborted) is var resolved && resolved != shown)
            context.User = new(resolved);
        if (rates.Count(context) is { } refusal)
        {
            await ErrorBody.SendAsync(context, refusal);
            return;
        }
        if (MeshIdentity.Of(context) is { Key.Limits.TokensPerDay: { } limit, Caller.Id: var user })
        {
            context.Response.OnStarting(() => TellAsync(context, user, limit));
            await budgets.LoadAsync(context.RequestAborted);
        }
        await next(context);
    }

    private Task TellAsync(HttpContext context, string user, long limit)
    {
        var (now, left) = (time.GetUtcNow(), budgets.LeftOf(user, limit));
        if (left is not null)
            LimitHeaders.Set(context, "tokens", limit, left.Value, TimeSpan.FromDays(1) - now.UtcDateTime.TimeOfDay, now);
        if (budgets.WaitingOf(user) is > 0 and var waiting)
            context.Response.Headers["x-mesh-budget-waiting"] = $"{waiting}";
        return Task.CompletedTask;
    }
}
