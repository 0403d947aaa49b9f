using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Swarm.Agents;
using Mesh.Swarm.Dapr.Routing;
using Mesh.Swarm.Remote;
using Mesh.Swarm.Simulation;
using Mesh.Swarm.Units;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Mesh.Testing.Swarm;
using Microsoft.Extensions.Configuration;
using Router.Api.Tests.Workers;
using ServiceDefaults;

namespace Router.Api.Tests.Features.Learning.Swarm;

/// <summary>The swarm as actors of a worker in this process, behind a real sidecar. Each test is another member.</summary>
public abstract class ActorCallsTests(ActorCallsTests.Worker worker) : SwarmContract
{
    private readonly string _member = Guid.NewGuid().ToString("N");
    private readonly ConcurrentDictionary<(UnitKind Kind, int Number), bool> _called = [];

    [SkippableFact]
    public async Task An_agent_with_a_full_journal_is_stored_exactly_and_can_divide()
    {
        var units = await StartAsync();
        Credit[] credits = [.. Enumerable.Range(0, Example.MostCredits).Select(i => new Credit($"{i}".PadRight(Example.MostNameLength, 'x'), 1f / 9))];
        var journal = Enumerable.Range(0, Agent.MostLessons).Select(i => new JournalEntry(
            new(new Guid(i, 0, 0, new byte[8]), DateTimeOffset.UnixEpoch.AddTicks(i), SwarmViews.Sum(i % 676).Embedding, 1, 1, credits), i + 1, 1f / 3, false));
        var parent = new AgentId(0, 1);
        await units.Agent(0).BearAsync(new(parent, Heritage.OfFounder(Founders.Random(1, 1)[0]) with { Journal = [.. journal] }), default);
        var heritage = await units.Agent(0).BequeathAsync(parent, default);

        await RestartAsync();

        Assert.Equal(SwarmJson.Write(heritage), SwarmJson.Write(await units.Agent(0).BequeathAsync(parent, default)));
        await units.Agent(1).BearAsync(new(new(1, 2), heritage!), default);
        Assert.Equal(1, (await units.Agent(1).DescribeAsync(new(1, 2), default))!.Generation);
    }

    protected override Task<ISwarmUnits> StartAsync()
    {
        var calls = new ActorCalls(worker.Sidecar, _member);
        return Task.FromResult<ISwarmUnits>(new RemoteSwarm(
            (kind, number, call, token) =>
            {
                _called[(kind, number)] = true;
                return calls.SendAsync(kind, number, call, token);
            },
            Options));
    }

    /// <summary>Deactivates the actors, as a sidecar does with idle ones.</summary>
    protected override async Task RestartAsync()
    {
        using var http = new HttpClient { BaseAddress = worker.Address };
        foreach (var (kind, number) in _called.Keys)
            (await http.DeleteAsync($"/actors/{UnitActors.TypeOf(kind)}/{UnitActors.IdOf(_member, number)}")).EnsureSuccessStatusCode().Dispose();
    }

    public abstract class Worker(SidecarProcesses? processes, string? missing) : IAsyncLifetime
    {
        private WorkerHost? _worker;
        private SidecarHttp? _sidecar;

        public SidecarHttp Sidecar => _sidecar ?? throw new SkipException(missing!);

        public Uri Address => new($"http://127.0.0.1:{_worker!.Port}");

        public async Task InitializeAsync()
        {
            if (processes is null)
                return;
            string[] settings = [$"--DAPR_HTTP_PORT={processes.HttpPort}"];
            _worker = await WorkerHost.StartAsync(null, settings);
            await processes.StartAsync(ExpertActorContract.AppId, _worker.Port);
            _sidecar = new(new ConfigurationBuilder().AddCommandLine(settings).Build());
            // Placement takes some seconds to learn of the worker.
            var broker = new RemoteSwarm(new ActorCalls(_sidecar, "first").SendAsync, Options).Broker;
            await Eventually.HoldsAsync(async () =>
            {
                await broker.CountAsync(default);
                return true;
            }, "the broker's actor answers", notYet: _ => true);
        }

        public async Task DisposeAsync()
        {
            _sidecar?.Dispose();
            if (processes is not null)
                await processes.DisposeAsync();
            if (_worker is not null)
                await _worker.DisposeAsync();
        }
    }
}

[Trait("Suite", "Full")]
public sealed class ActorCallsOnTheEmbeddedSidecarTests(ActorCallsOnTheEmbeddedSidecarTests.Fixture fixture)
    : ActorCallsTests(fixture), IClassFixture<ActorCallsOnTheEmbeddedSidecarTests.Fixture>
{
    public sealed class Fixture() : Worker(new EmbeddedProcesses(), null);
}

[Trait("Suite", "Full")]
public sealed class ActorCallsOnDaprdTests(ActorCallsOnDaprdTests.Fixture fixture) : ActorCallsTests(fixture), IClassFixture<ActorCallsOnDaprdTests.Fixture>
{
    public sealed class Fixture() : Worker(DaprPrograms.Missing is null ? new DaprdProcesses() : null, DaprPrograms.Missing);
}
