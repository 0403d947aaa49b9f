using Mesh.Contracts.Steps;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Keys;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Serving;
using Mesh.Serving.Answers;

namespace Mesh.Accounts.Users;

/// <summary>Keeps a key to its models, and tells the queues and the prompt cache whose request it is.</summary>
/// <param name="machine">Only a machine's local router has one.</param>
public sealed class AccessStage(ExpertDirectory experts, ModelDirectory models, IOwnMachine? machine = null) : IInferenceStage
{
    public Task InvokeAsync(InferenceContext context, InferenceStep next)
    {
        if (context.Origin is not { Caller: var caller } origin)
            return next(context);
        ModelAccess.Of(origin.Identity.Key, experts, models)?.Check(context.Request.Settings);
        return next(context with { Request = context.Request with { Caller = caller.Id, CacheOwner = CacheOwnerOf(caller) } });
    }

    /// <summary>At a machine's own router, its user gets the id that the home knows. So the home's deletion finds what the machine saved alone.</summary>
    private ulong CacheOwnerOf(Caller caller) => CacheScope.OwnerOf(
        machine is not null && (caller.Id == UserIds.Local || caller.Name == Caller.NameOfMachine(machine.Node.Name))
            ? Caller.IdOfMachine(machine.Node.Name, machine.Key)
            : caller.Id);
}
