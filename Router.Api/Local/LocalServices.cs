using Mesh.Contracts.Experts;
using Mesh.Governance.Http.Doors;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Store;
using Mesh.Workers.Actors;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Router.Api.Local;

/// <summary>What a router has on an own machine, in place of a sidecar and governance.</summary>
internal static class LocalServices
{
    /// <summary>After the router's usual services, which these replace.</summary>
    public static void AddMachine(this IServiceCollection services, IOwnMachine machine)
    {
        services.AddSingleton(machine).AddSingleton(machine.Node).AddSingleton<ISpecStore, MachineStore>().AddHostedService<MachineCatalogue>();
        services.RemoveAll<IFormerStore>();
        services.AddSingleton(provider => new Residency(provider.GetRequiredService<TimeProvider>()) { IsUsedElsewhere = machine.IsUsedByHome });
        services.AddSingleton(machine.Runner).AddSingleton<IActorCalls, NoSidecar>();
    }

    /// <summary>The directory makes one change at a time.</summary>
    private sealed class MachineStore(IOwnMachine machine) : ISpecStore
    {
        public Task<StoredExperts> LoadAsync(CancellationToken cancellationToken) =>
            Task.FromResult(new StoredExperts { Specs = machine.Pulled, Offline = machine.Barred });

        public async Task ChangeAsync(Func<StoredExperts, StoredExperts> change, CancellationToken cancellationToken)
        {
            var changed = change(await LoadAsync(cancellationToken));
            try
            {
                machine.Keep(changed.Specs, changed.Removed);
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
            {
                throw new SpecStoreException(fault.Message, fault);
            }
        }
    }

    private sealed class MachineCatalogue(IOwnMachine machine, ExpertDirectory experts) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            while (true)
            {
                var changed = machine.Changed;
                await experts.SetCatalogueAsync(machine.Catalogue, stoppingToken);
                await experts.FollowStoreAsync(stoppingToken);
                await changed.WaitAsync(stoppingToken);
            }
        }
    }

    /// <summary>Gateways are the home's.</summary>
    private sealed class NoSidecar : IActorCalls
    {
        public Task<T> AskAsync<T>(string type, ReplicaId id, string method, object? argument, CancellationToken cancellationToken) =>
            Task.FromException<T>(new ExpertUnreachableException(id.Name, "It is not on this machine."));

        public Task TellAsync(string type, ReplicaId id, string method, object? argument, CancellationToken cancellationToken) =>
            AskAsync<bool>(type, id, method, argument, cancellationToken);
    }
}
