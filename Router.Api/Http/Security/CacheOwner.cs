using Mesh.Contracts.Steps;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Keys;

namespace Router.Api.Http.Security;

/// <summary>Whose a request's prompt is in the prompt cache.</summary>
internal static class CacheOwner
{
    /// <summary>At a machine's own router, its user gets the id that the home knows. So the home's deletion finds what the machine saved alone.</summary>
    public static ulong Of(HttpContext context)
    {
        var (caller, machine) = (Caller.Of(context), context.RequestServices.GetService<IOwnMachine>());
        var isMachine = machine is not null && (caller.Id == UserIds.Local || caller.Name == DoorRequests.CallerNameOf(machine.Node.Name));
        return CacheScope.OwnerOf(isMachine ? Caller.IdOfMachine(machine!.Node.Name, machine.Key) : caller.Id);
    }
}
