using Mesh.Contracts.Experts;

namespace Mesh.Tunnels;

/// <summary>The last change of each machine, in order. Readers keep their own positions, and pay only for what is new to them. Safe for concurrent use.</summary>
public sealed class MachineFeed
{
    private readonly Lock _gate = new();
    private readonly LinkedList<(string Machine, bool IsConnected, long Position)> _changes = [];
    private readonly Dictionary<string, LinkedListNode<(string Machine, bool IsConnected, long Position)>> _byName = [];
    private TaskCompletionSource? _next;
    private long _position;

    public Guid Epoch { get; } = Guid.NewGuid();

    public long Position => Volatile.Read(ref _position);

    public void Add(string machine, bool isConnected)
    {
        lock (_gate)
        {
            if (_byName.Remove(machine, out var old))
                _changes.Remove(old);
            _byName[machine] = _changes.AddLast((machine, isConnected, ++_position));
            _next?.SetResult();
            _next = null;
        }
    }

    /// <summary>For a name that does not come back. A reader that has not seen it go never will.</summary>
    public void ForgetIfGone(string machine)
    {
        lock (_gate)
            if (_byName.GetValueOrDefault(machine) is { Value.IsConnected: false } gone && _byName.Remove(machine))
                _changes.Remove(gone);
    }

    /// <summary>Completes when there is a change behind this position.</summary>
    public Task After(long position)
    {
        lock (_gate)
            return _position > position ? Task.CompletedTask : (_next ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    /// <param name="position">0: from the start.</param>
    /// <param name="limit">Of machines. The oldest changes come first.</param>
    public MachineChanges Read(long position, int limit = int.MaxValue)
    {
        lock (_gate)
        {
            var unread = new Stack<(string Machine, bool IsConnected, long Position)>();
            for (var node = _changes.Last; node?.Value.Position > position; node = node.Previous)
                unread.Push(node.Value);
            var read = unread.Take(limit).ToArray();
            var byState = read.ToLookup(change => change.IsConnected, change => change.Machine);
            return new(Epoch, read is [.., var last] ? last.Position : position, [.. byState[true]], [.. byState[false]]);
        }
    }
}
