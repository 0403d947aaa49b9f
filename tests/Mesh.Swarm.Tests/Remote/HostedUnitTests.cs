using System.Collections.Concurrent;
using Mesh.Swarm.Memories;
using Mesh.Swarm.Remote;
using Mesh.Swarm.Units;
using Mesh.Testing.Swarm;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Swarm.Tests.Remote;

/// <summary>Two hosts of one shard, as when it moves between workers and neither is told.</summary>
public sealed class HostedUnitTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly Store _store = new();

    [Fact]
    public async Task A_unit_that_was_away_and_is_back_overwrites_nothing()
    {
        var (first, second) = (ShardOn(Host()), ShardOn(Host()));

        await first.KeepAsync(Memory(1), default);
        await second.KeepAsync(Memory(2), default);
        await first.KeepAsync(Memory(3), default);

        Assert.Equal(3, await ShardOn(Host()).CountAsync(default));
    }

    [Fact]
    public async Task Advice_reads_nothing_from_the_store_until_its_copy_is_old()
    {
        var (first, second, cue) = (ShardOn(Host()), ShardOn(Host()), new Cue(SwarmViews.Sum().Embedding));
        await first.KeepAsync(Memory(1), default);
        await second.ForgetAsync([Memory(1).Example.Id], default);

        Assert.Single(await first.RecallAsync(cue, default));
        _time.Advance(HostedUnit.AdviceAge);
        Assert.Empty(await first.RecallAsync(cue, default));
    }

    [Fact]
    public async Task A_call_that_was_overtaken_by_another_host_saves_nothing_and_its_repeat_does()
    {
        var (first, second) = (ShardOn(Host()), ShardOn(Host()));
        await second.KeepAsync(Memory(1), default);
        var held = _store.HoldAfterReading("page-0");
        var slow = first.KeepAsync(Memory(2), default);
        await second.KeepAsync(Memory(3), default);
        held.SetResult();

        await Assert.ThrowsAsync<IOException>(() => slow);
        await first.KeepAsync(Memory(2), default);
        Assert.Equal(3, await second.CountAsync(default));
    }

    [Fact]
    public async Task Calls_that_overlap_take_turns_and_one_that_waits_too_long_ends()
    {
        var host = Host();
        var held = _store.HoldAfterReading("shard");
        var (first, second) = (ShardOn(host).KeepAsync(Memory(1), default), ShardOn(host).KeepAsync(Memory(2), default));
        var impatient = ShardOn(host, new() { CallDeadline = TimeSpan.FromSeconds(1) }).KeepAsync(Memory(3), default);

        _time.Advance(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => impatient);
        held.SetResult();
        await Task.WhenAll(first, second);
        Assert.Equal(2, await ShardOn(Host()).CountAsync(default));
    }

    [Fact]
    public async Task An_idle_unit_drops_its_copy_and_loads_it_again()
    {
        var shard = ShardOn(Host());
        await shard.KeepAsync(Memory(1), default);
        var held = _store.HoldAfterReading("page-0");
        Assert.Equal(1, await shard.CountAsync(default).WaitAsync(TimeSpan.FromMinutes(1)));

        _time.Advance(HostedUnit.IdleTimeout);

        var loading = shard.CountAsync(default);
        Assert.False(loading.IsCompleted);
        held.SetResult();
        Assert.Equal(1, await loading);
    }

    [Fact]
    public async Task The_options_of_the_caller_hold_without_a_restart_of_the_host()
    {
        var host = Host();
        await ShardOn(host).KeepAsync(Memory(1), default);
        await ShardOn(host, new() { MaxMemories = 1 }).KeepAsync(Memory(2), default);
        Assert.Equal(1, await ShardOn(host).CountAsync(default));
    }

    [Fact]
    public async Task A_wrong_call_is_refused_and_writes_nothing()
    {
        var (host, message) = (Host(), SwarmJson.Write(Memory(1)));
        await Assert.ThrowsAsync<ArgumentException>(() => host.CallAsync(new(UnitMethod.Bear, new(), message)));
        await Assert.ThrowsAsync<ArgumentException>(() => host.CallAsync(new(UnitMethod.Keep, new() { Shards = 0 }, message)));
        await Assert.ThrowsAsync<InvalidDataException>(() => host.CallAsync(new(UnitMethod.Keep, new(), message[..^1])));
        await Assert.ThrowsAsync<InvalidDataException>(() => host.CallAsync(new(UnitMethod.Keep, new(), SwarmJson.Write<object?>(null))));
        Assert.Empty(_store.Values);
    }

    private static IShard ShardOn(HostedUnit host, SwarmOptions? options = null) => new RemoteSwarm((_, _, call, _) => host.CallAsync(call), options ?? new()).Shard(0);

    private static Memory Memory(int number) =>
        new(new(new Guid(number, 0, 0, new byte[8]), DateTimeOffset.UnixEpoch.AddMinutes(number), SwarmViews.Sum(number).Embedding, 1, 1, [new("small", 1)]));

    private HostedUnit Host() => new(UnitKind.Shard, _store, _time);

    private sealed class Store : IUnitStore
    {
        private readonly ConcurrentDictionary<string, TaskCompletionSource> _holds = [];

        public ConcurrentDictionary<string, byte[]?> Values { get; } = [];

        /// <summary>The next read of this key returns when the test says so.</summary>
        public TaskCompletionSource HoldAfterReading(string key) => _holds[key] = new();

        public async Task<byte[]?> GetAsync(string key, CancellationToken cancellationToken)
        {
            var value = Values.GetValueOrDefault(key);
            if (_holds.TryRemove(key, out var hold))
                await hold.Task;
            return value;
        }

        public Task SaveAsync(IReadOnlyList<Change> changes, CancellationToken cancellationToken)
        {
            foreach (var change in changes)
                Values[change.Key] = change.ToBytes();
            return Task.CompletedTask;
        }
    }
}
