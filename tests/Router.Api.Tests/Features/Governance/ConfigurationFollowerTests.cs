using System.Collections.Concurrent;
using System.Reflection;
using Mesh.Contracts.Experts;
using Mesh.Ledger.Leases;
using Mesh.Pools.Experts;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Router.Api.Tests.Features.Governance;

public sealed class ConfigurationFollowerTests
{
    [Fact]
    public async Task A_join_changes_only_the_experts_and_a_lease_or_another_vote_leaves_them_alone()
    {
        var joinedAtEachCall = new ConcurrentQueue<int>();
        await using var router = await RouterHost.StartAsync(new ScriptedLoop(), builder => Watcher.AddTo(builder.Services, joinedAtEachCall));
        var first = Configurations.Of(1);
        await router.GovernAsync(first);
        await Eventually.HoldsAsync(() => !joinedAtEachCall.IsEmpty);
        var routing = router.Sessions.Routing.Current;

        router.Node.Lease = LeaseState.Held;
        var joined = first with { Machines = [new("sam", "key", [ExpertId.Parse("sam")], Own: false)] };
        router.Node.Configuration = joined;
        await Eventually.HoldsAsync(() => joinedAtEachCall.Contains(1));
        await Eventually.HoldsAsync(() => router.Directory.IsUntrusted(ExpertId.Parse("sam")));
        Assert.Same(routing, router.Sessions.Routing.Current);

        await router.GovernAsync(joined with { Version = 2, Routing = Configurations.Quarantine("sam") });
        await router.GovernAsync(Configurations.Of(3));
        await Eventually.HoldsAsync(() => joinedAtEachCall.Last() == 0);
        Assert.Equal([0, 1, 0], joinedAtEachCall);
        await Eventually.HoldsAsync(() => router.Directory.Find(ExpertId.Parse("sam")) is null);
    }

    /// <summary>Hands every call on to the real directory, where a call that changes nothing leaves no trace.</summary>
    public class Watcher : DispatchProxy
    {
        private Func<MethodInfo, object?[], object?> _call = null!;

        public static void AddTo(IServiceCollection services, ConcurrentQueue<int> joinedAtEachCall)
        {
            var create = services.Last(service => service.ServiceType == typeof(IExpertDirectory)).ImplementationFactory!;
            services.AddSingleton(provider =>
            {
                var (real, watcher) = (create(provider), Create<IExpertDirectory, Watcher>());
                ((Watcher)watcher)._call = (method, arguments) =>
                {
                    if (method.Name == nameof(IExpertDirectory.GovernAsync))
                        joinedAtEachCall.Enqueue(arguments.OfType<IReadOnlyList<JoinedExpert>>().Single().Count);
                    return method.Invoke(real, arguments);
                };
                return watcher;
            });
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => _call(targetMethod!, args!);
    }
}
