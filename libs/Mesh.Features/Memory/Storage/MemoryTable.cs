using Mesh.Features.Memory.Search;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;

namespace Mesh.Features.Memory.Storage;

/// <summary>This router's copy of all memories, and who may read which. It keeps the search in step. Safe for concurrent use.</summary>
public sealed class MemoryTable(MemorySearch search, IMeshNode node)
{
    /// <summary>No owner has this name.</summary>
    public const string SharedScope = "shared";

    private readonly Lock _gate = new();
    private readonly Dictionary<string, StoredMemory> _byId = [], _offeredByHash = [];
    private readonly Dictionary<string, (int Count, long Bytes)> _usage = [];
    private HashSet<string> _shared = [];
    private MeshConfiguration? _sharedBy;
    private bool _haveOffersChanged;

    /// <summary>The number and the text bytes of each owner's memories.</summary>
    public Dictionary<string, (int Count, long Bytes)> Usage()
    {
        lock (_gate)
            return new(_usage);
    }

    /// <summary>Whether the caller has memories, or the mesh has voted to share some.</summary>
    public bool MayHaveAnyFor(Caller caller)
    {
        lock (_gate)
            return _usage.ContainsKey(caller.Id) || node.Configuration?.SharedMemories is not null;
    }

    public StoredMemory? Find(string id)
    {
        lock (_gate)
            return _byId.GetValueOrDefault(id);
    }

    public StoredMemory? Find(Caller caller, string id) => Find(id) is { } memory && MayRead(caller, memory, Shared().Contains(id)) ? memory : null;

    public IEnumerable<string> Hashes()
    {
        lock (_gate)
            return _offeredByHash.Keys.ToArray().Concat(_byId.Values.ToArray().Select(memory => memory.Hash));
    }

    public StoredMemory? FindOffer(Caller caller, string hash)
    {
        lock (_gate)
            return _offeredByHash.GetValueOrDefault(hash) is { } memory && MayRead(caller, memory, isPublic: true) ? memory : null;
    }

    public IEnumerable<StoredMemory> List(Caller caller)
    {
        var shared = Shared();
        lock (_gate)
            return _byId.Values.ToArray().Where(memory => MayRead(caller, memory, memory.IsOffered && shared.Contains(memory.Id)));
    }

    /// <summary>Oldest first, without the shared ones of others.</summary>
    public List<StoredMemory> OwnedBy(string owner)
    {
        lock (_gate)
            return _usage.ContainsKey(owner) ? [.. _byId.Values.Where(memory => memory.Owner == owner).OrderBy(memory => memory.Id, StringComparer.Ordinal)] : [];
    }

    /// <summary>The ids that the configuration in force shares. After this call the search has them in <see cref="SharedScope"/>.</summary>
    public IReadOnlySet<string> Shared()
    {
        lock (_gate)
        {
            var configuration = node.Configuration;
            if (!_haveOffersChanged && ReferenceEquals(configuration, _sharedBy))
                return _shared;
            HashSet<string> now = [.. (configuration?.SharedMemories ?? []).Where(_offeredByHash.ContainsKey).Select(hash => _offeredByHash[hash].Id)];
            foreach (var id in _shared.Except(now))
                search.Remove(SharedScope, id);
            foreach (var id in now.Except(_shared))
                search.Add(SharedScope, id, _byId[id].Question, _byId[id].Correction);
            (_sharedBy, _haveOffersChanged) = (configuration, false);
            return _shared = now;
        }
    }

    /// <summary>Takes the new state of some memories.</summary>
    public void Replace(StoredMemory[] before, StoredMemory[] after)
    {
        var kept = after.Select(memory => (memory.Id, memory.Owner)).ToHashSet();
        lock (_gate)
        {
            foreach (var memory in before.Where(memory => !kept.Contains((memory.Id, memory.Owner))))
            {
                _byId.Remove(memory.Id);
                _haveOffersChanged |= memory.IsOffered && _offeredByHash.Remove(memory.Hash);
                search.Remove(memory.Owner, memory.Id);
                Count(memory, -1);
            }
            foreach (var memory in after)
            {
                if (!_byId.ContainsKey(memory.Id))
                {
                    search.Add(memory.Owner, memory.Id, memory.Question, memory.Correction);
                    Count(memory, 1);
                }
                _byId[memory.Id] = memory;
                _haveOffersChanged |= memory.IsOffered && _offeredByHash.TryAdd(memory.Hash, memory);
            }
            Shared();
        }
    }

    /// <summary>What goes through a machine's door is read by that machine.</summary>
    private static bool MayRead(Caller caller, StoredMemory memory, bool isPublic) =>
        memory.Owner == caller.Id || (isPublic && (memory.UntrustedMachines || !caller.IsUntrustedMachine));

    private void Count(StoredMemory memory, int sign)
    {
        _usage.Remove(memory.Owner, out var usage);
        if (usage.Count + sign > 0)
            _usage[memory.Owner] = (usage.Count + sign, usage.Bytes + sign * memory.TextBytes);
    }
}
