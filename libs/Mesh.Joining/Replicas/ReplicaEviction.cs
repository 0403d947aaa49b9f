using Mesh.Contracts.Experts;
using Mesh.Runner;
using Mesh.Runner.Experts;
using Microsoft.Extensions.Options;

namespace Mesh.Joining.Replicas;

/// <summary>Replicas that a machine has fetched by itself give way to a stage.</summary>
internal sealed class ReplicaEviction(JoinedExperts experts, ModelRunner host, MemoryBudget budget, IOptions<WorkerOptions> options, TimeProvider time)
{
    /// <summary>Unloads idle ones first, and of those the least needed, until the budget holds. Running answers get time to move.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        foreach (var id in experts.Offered.Select(model => model.Spec.Id).Reverse().OrderBy(id => host.Find(id)?.IsInUse))
        {
            if (budget.ModelBytes + budget.StageBytes <= budget.Bytes)
                return;
            cancellationToken.ThrowIfCancellationRequested();
            if (host.Find(id) is { IsInUse: true } busy)
            {
                using var deadline = new CancellationTokenSource(options.Value.DrainTimeout, time);
                await busy.DrainAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            var after = host.Find(id) is { } found ? host.Want(Wanted.Unloaded, found.Spec) : null;
            if (after is { HoldsMemory: true })
            {
                await host.RemoveAsync(id);
                budget.Free(id);   // the host does not, if the expert was listed again meanwhile
            }
            else if (after is { IsFetching: false })
                await after.Loading.WaitAsync(cancellationToken);
        }
    }
}
