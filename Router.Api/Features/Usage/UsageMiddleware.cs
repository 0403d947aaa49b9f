using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Metering;
using Router.Api.Features.Usage.Storage;
using Router.Api.Http.Security;

namespace Router.Api.Features.Usage;

/// <summary>Tells a key what is left of its budget, and counts what does not pass the <see cref="CountingServer"/>.</summary>
internal sealed class UsageMiddleware(Budgets budgets, ExpertDirectory experts, TimeProvider time)
{
    private static readonly string[] Embedding = ["/v1/embeddings", "/v1/rerank", "/embedding", "/embeddings", "/api/embed", "/api/embeddings"];

    /// <summary>Without a prompt, these load or unload a model.</summary>
    private static readonly string[] Loading = ["/api/chat", "/api/generate"];

    public static Charge ChargeOf(HttpContext context, Func<(string, Counts)> read) =>
        new(Caller.Of(context).Id, Authentication.KeyName(context) ?? "", Authentication.KeyOf(context)?.Limits.TokensPerDay, read);

    /// <summary>The name that lists show. All aliases and replicas of a model have one counter.</summary>
    public string NameOf(string model) => experts.Named(model) is not { } target ? model
        : target.Expert is { } expert ? experts.NameOf(experts.ExpertOf(expert.Id)) : target.Ensemble?.Name ?? ModelDirectory.Mixture;

    /// <summary>Behind the authentication, and behind what gives the request its meter.</summary>
    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var route = (context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText;
        if (Authentication.KeyOf(context) is { Limits.TokensPerDay: { } limit } key)
        {
            var user = Caller.Of(context).Id;
            context.Response.OnStarting(() => TellAsync(context, user, limit));
            await budgets.LoadAsync(context.RequestAborted);
            if (Loading.Contains(route))
                await budgets.RequireAsync(user, key.Name, limit, context.RequestAborted);
        }
        await (Embedding.Contains(route) ? CountEmbeddingAsync(context, next) : next(context));
    }

    private Task TellAsync(HttpContext context, string user, long limit)
    {
        var (now, left) = (time.GetUtcNow(), budgets.LeftOf(user, limit));
        if (left is not null)
            LimitHeaders.Set(context, "tokens", limit, left.Value, TimeSpan.FromDays(1) - now.UtcDateTime.TimeOfDay, now);
        return Task.CompletedTask;
    }

    /// <summary>The request holds the whole budget until its texts are tokenized.</summary>
    private async Task CountEmbeddingAsync(HttpContext context, RequestDelegate next)
    {
        var tally = new EmbeddingTally(context.Features.Get<IRequestMeter>(), (context.Request.ContentLength ?? 0) / AnswerTally.BytesPerToken, NameOf);
        var charge = ChargeOf(context, tally.Read);
        await budgets.AdmitAsync(charge, long.MaxValue, Admission.Any, null, context.RequestAborted);
        try
        {
            tally.OnKnown = tokens =>
            {
                budgets.RequireRoom(charge, tokens);
                budgets.Shrink(charge, tokens);
            };
            context.Features.Set<IRequestMeter>(tally);
            context.Response.OnStarting(() => budgets.EndAsync(charge));
            await next(context);
        }
        catch (ApiException)
        {
            tally.HasFailed = true;
            throw;
        }
        finally
        {
            await budgets.EndAsync(charge);
        }
    }
}
