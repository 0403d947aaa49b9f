using System.Security.Cryptography;
using System.Text;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Keys;
using Mesh.Pools;
using Router.Api.Http.Security;

namespace Router.Api.Local;

/// <summary>Admits the requests of a local router: those of its door as a user's, and those of the machine's owner, who manages its models.</summary>
internal sealed class LocalRequests(RequestDelegate next, IOwnMachine machine, ModelDirectory models)
{
    private const int MaxNames = 20;
    private const string WithoutKey = "Ask without one to use this machine's own models.";

    private readonly byte[] _key = Encoding.UTF8.GetBytes($"Bearer {machine.Token}");

    public async Task InvokeAsync(HttpContext context)
    {
        var door = context.Features.Get<OwnDoorRequest>();
        var isAlone = door is { IsAlone: true };
        if (door is not null)
            DoorRequests.AdmitOwn(context, machine.Node.Name);
        else if (CryptographicOperations.FixedTimeEquals(_key, Encoding.UTF8.GetBytes(context.Request.Headers.Authorization.ToString()))
            && context.RouteIs(RouteTraits.MachineCommand))
            context.User = new(MeshIdentity.Owner());
        else
            throw HttpErrors.Unauthorized("This port is not for programs. Use the address that `mesh join` has printed.", HttpErrors.WrongKey);
        // The page has the user's stored chats.
        var isPage = context.AccessOf() == Access.Anybody && context.GetEndpoint()?.Metadata.GetMetadata<HttpMethodMetadata>() is not null;
        if (isAlone && !machine.MayAnswerAlone && !isPage)
            throw Unreachable("Its policy does not let machines answer alone. A vote can allow that: mesh propose alone on");
        if (context.RouteIs(RouteTraits.OnlyAtHome))
            throw Unreachable("Only its home has memories, ratings and labels.");
        // Its limits would not hold here.
        if (DoorCaller.KeyOf(context.Request) is not null && context.AccessOf() != Access.Anybody)
            throw isAlone ? Unreachable($"Only its home can check an API key. {WithoutKey}")
                : new HttpException(StatusCodes.Status403Forbidden, $"Only this machine can answer that, and it cannot check an API key. {WithoutKey}", "key_not_checked");
        try
        {
            await next(context);
        }
        catch (ApiException fault) when (isAlone && fault.Code is "model_not_found" or ApiErrors.NoneReady && !context.Response.HasStarted)
        {
            string[] names = [.. models.List().Where(model => model.Expert is not null).Select(model => model.Name)];
            if (fault.Code == ApiErrors.NoneReady && names.Length > 0)
                throw;
            throw Unreachable(names.Length == 0 ? "This machine is alone, and has no model that can answer. `mesh pull` adds one."
                : $"This machine is alone, and lacks that model. It has: {string.Join(", ", names.Take(MaxNames))}"
                    + (names.Length > MaxNames ? $" and {names.Length - MaxNames} more." : "."));
        }
    }

    private ApiException Unreachable(string more) => new(
        ErrorKind.Unavailable, $"The mesh '{machine.MeshName}' cannot be reached from this machine. {more}", code: DoorErrors.Unreachable)
    {
        RetryAfter = TimeSpan.FromSeconds(2),
    };
}
