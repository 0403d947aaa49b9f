using Mesh.Contracts.Steps;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Keys;
using Router.Api.Http.Security;

namespace Router.Api.Protocols.Reading;

/// <summary>Whose a request's prompt is in the prompt cache.</summary>
internal static class CacheOwner
{
    /// <summary>A machine's local user gets the id that its home knows. So the home's deletion finds what the machine saved alone.</summary>
    public static ulong Of(HttpContext context) => CacheScope.OwnerOf(
        Caller.Of(context).Id is var id && id == UserIds.Local && context.RequestServices.GetService<IOwnMachine>() is { } machine
            ? Caller.IdOfMachine(machine.Node.Name, machine.Key)
            : id);
}
