using Mesh.Contracts.Requests;
using Mesh.Features.Apps;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;

namespace Router.Api.Http;

/// <summary>Whether shared state may change here, asked before every endpoint that does it.</summary>
internal static class ChangeGuard
{
    /// <summary>Not while the mesh is halted, and where people govern with the lease alone.</summary>
    public static RouteHandlerBuilder ChangesTheMesh(this RouteHandlerBuilder endpoint) => endpoint.Guard(static (context, node) => CheckAsync(node, context.RequestAborted));

    /// <summary>The same; and where experts are registered by proposal, not here at all.</summary>
    /// <param name="command">What to do instead, from the route's values.</param>
    public static RouteHandlerBuilder RegistersExperts(this RouteHandlerBuilder endpoint, Func<HttpContext, string> command) =>
        endpoint.Guard((context, _) => CheckRegistrationAsync(context, command(context)));

    /// <summary>For a change that another service makes and refuses itself.</summary>
    public static RouteHandlerBuilder WaitsForTheLease(this RouteHandlerBuilder endpoint) => endpoint.Guard(static (context, node) => node.WaitForLeaseAsync(context.RequestAborted));

    /// <exception cref="ApiException">Nobody is registered here now; it says why.</exception>
    public static async Task CheckRegistrationAsync(HttpContext context, string command)
    {
        await CheckAsync(context.RequestServices.GetRequiredService<IMeshNode>(), context.RequestAborted);
        if (await WhyReadOnlyAsync(context) is { } why)
            throw new HttpException(StatusCodes.Status409Conflict, $"Nothing was changed. {why}", ActCode.DomainReadOnly);
        if (RegistersByVote(context))
            throw HttpErrors.ProposalRequired(command);
    }

    /// <returns>Null unless a rejection has locked the domain of experts.</returns>
    public static async Task<string?> WhyReadOnlyAsync(HttpContext context) => context.RequestServices is var services
        && services.GetRequiredService<IMeshNode>().IsGoverned
        && (await services.GetRequiredService<ReadOnlyDomains>().ListAsync(context.RequestAborted)).Contains("experts")
        ? "The models are read-only, because a proposal to change them was rejected. To lift that by a vote: mesh propose lift experts"
        : null;

    /// <summary>Whether a registration would pass now.</summary>
    public static bool MayRegister(HttpContext context) => context.RequestServices.GetRequiredService<IMeshNode>() is { MayChange: true } node && !RegistersByVote(node);

    public static bool RegistersByVote(HttpContext context) => RegistersByVote(context.RequestServices.GetRequiredService<IMeshNode>());

    private static bool RegistersByVote(IMeshNode node) => node is { IsGoverned: true, Configuration.Policy.GovernedRegistration: true };

    /// <exception cref="ApiException">Nothing is changed here now; it says why.</exception>
    public static async Task CheckAsync(IMeshNode node, CancellationToken cancellationToken)
    {
        if (node.MaySpeak)
            await node.WaitForLeaseAsync(cancellationToken);
        if (node.IsHalted || !node.MaySpeak)
            throw ApiErrors.Halted();
        if (!node.MayChange)
            throw ApiErrors.NoLease();
    }

    private static RouteHandlerBuilder Guard(this RouteHandlerBuilder endpoint, Func<HttpContext, IMeshNode, Task> check) => endpoint.AddEndpointFilter(async (context, next) =>
    {
        await check(context.HttpContext, context.HttpContext.RequestServices.GetRequiredService<IMeshNode>());
        return await next(context);
    });
}
