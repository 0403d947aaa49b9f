using System.Collections.Concurrent;
using Mesh.Contracts.Experts;

namespace Mesh.Workers.Gateways;

/// <summary>One gateway as this router knows it.</summary>
public sealed class Gateway(string key)
{
    /// <summary>Thousands of machines may connect at once. Their calls take turns, so that each one ends within its timeout.</summary>
    public const int MaxCalls = 24;

    private readonly SemaphoreSlim _calls = new(MaxCalls);
    private volatile bool _isDown;

    public string Key => key;

    /// <summary>It does not answer. <see cref="Machines"/> are those that it had last.</summary>
    public bool IsDown { get => _isDown; set => _isDown = value; }

    /// <summary>A set. Changed under the lock of <see cref="LiveGateways"/>.</summary>
    public ConcurrentDictionary<string, bool> Machines { get; } = [];

    public bool Reaches(string machine) => !IsDown && Machines.ContainsKey(machine);

    /// <exception cref="ExpertUnreachableException">By its turn the gateway is down, or has lost the machine.</exception>
    public async Task<T> InTurnAsync<T>(string machine, ReplicaId replica, Func<Task<T>> call, CancellationToken cancellationToken)
    {
        // The wait is bounded: each call ahead has a deadline.
        await _calls.WaitAsync(cancellationToken);
        try
        {
            return Reaches(machine) ? await call() : throw new ExpertUnreachableException(replica.Name, "Its gateway does not answer, or has lost its machine.");
        }
        finally
        {
            _calls.Release();
        }
    }
}
