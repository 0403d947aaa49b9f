using Mesh.Contracts.Requests;
using Mesh.Contracts.Timing;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Keys;

namespace Router.Api.Http.Security;

/// <summary>Admits the requests that gateways bring from machines' doors, to a user's routes only.</summary>
internal sealed class DoorRequests(RequestDelegate next, IMeshNode node, TimeProvider time)
{
    /// <summary>The gateway may know a new machine a moment before the router does.</summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(3);

    private static readonly object Mark = new();

    /// <summary>Null: the request did not come through a door.</summary>
    public static string? MachineOf(HttpContext context) => context.Items[typeof(DoorRequests)] as string;

    /// <summary>The machine's own user, who need not be the caller.</summary>
    /// <inheritdoc cref="MachineOf"/>
    public static Caller? UserOf(HttpContext context) => context.Items[typeof(Caller)] as Caller;

    /// <summary>Before anything reads the path. The proof alone marks a request too, in case something on the way has rewritten its path.</summary>
    public static void StripPrefix(HttpContext context)
    {
        var hasPrefix = context.Request.Path.StartsWithSegments(DoorProof.Prefix, out var rest);
        if (hasPrefix)
            context.Request.Path = rest.HasValue ? rest : "/";
        if (hasPrefix || context.Request.Headers.ContainsKey(DoorProof.Header))
            context.Items[Mark] = Mark;
    }

    /// <summary>After the routing, so it knows the endpoint.</summary>
    public Task InvokeAsync(HttpContext context) => context.Items.ContainsKey(Mark) ? AdmitAsync(context) : next(context);

    /// <summary>For a local router, which needs no proof from its own machine's door.</summary>
    public static void AdmitOwn(HttpContext context, string machine)
    {
        CheckRoute(context);
        (context.Items[typeof(DoorRequests)], context.Items[typeof(Caller)]) = (machine, new Caller(Caller.IdOfMachine(machine, "")));
    }

    /// <summary>Tells the door that this router leaves out what the marks cover.</summary>
    /// <returns>The marks of the stream that the home has begun. Null: there is none.</returns>
    public static IReadOnlyList<byte[]>? ResumeStream(HttpContext context)
    {
        var door = context.Features.Get<OwnDoorRequest>();
        door?.IsResumed = door.Marks is not null;
        return door?.Marks;
    }

    /// <summary>Whether this machine is going on with a stream that its home has begun.</summary>
    public static bool IsTakingOver(HttpContext context) => context.Features.Get<OwnDoorRequest>() is { Marks: not null };

    /// <summary>The door then gets no marks, so its machine cannot go on with this stream.</summary>
    public static void ForbidTakeover(HttpContext context) => context.Request.Headers.Remove(DoorJournal.Header);

    private static void CheckRoute(HttpContext context)
    {
        if (context.GetEndpoint() is RouteEndpoint && !context.RouteIs(RouteTraits.Doors))
            throw Forbidden("not_through_door", $"A machine's door does not serve {context.Request.Path}. Use the address of the mesh's router.");
    }

    private async Task AdmitAsync(HttpContext context)
    {
        if (NetworkListener.Accepted(context))
            throw NetworkListener.NotServed();
        var (name, key) = DoorProof.Verify(context.Request.Headers[DoorProof.Header].ToString(), node.Configuration, time.GetUtcNow())
            ?? throw Forbidden("invalid_door_proof", "No gateway of this mesh has signed this request, or its clock is more than 5 minutes off.");
        CheckRoute(context);
        if (node.Configuration!.FindMachine(name) is null)
            await WaitForAsync(name, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        (context.Items[typeof(DoorRequests)], context.Items[typeof(Caller)]) = (name, Caller.OfMachine(node, name, key));
        if (await new DoorAccess(node, name, key).ServeAsync(context, next) is var (code, message))
            throw Forbidden(code, message);
    }

    private async Task WaitForAsync(string machine, CancellationToken cancellationToken)
    {
        using var timeout = new Deadline(JoinTimeout, time, cancellationToken);
        for (var revision = node.Revision; node.Configuration!.FindMachine(machine) is null;)
            revision = await node.WaitForChangeAsync(revision, timeout.Token);
    }

    private static HttpException Forbidden(string code, string message) => new(StatusCodes.Status403Forbidden, message, code);
}
