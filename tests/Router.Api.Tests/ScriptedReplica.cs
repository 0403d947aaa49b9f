using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;
using Mesh.Ensemble.Experts;
using Mesh.Simulation.Experts;
using Mesh.Testing;

namespace Router.Api.Tests;

/// <summary>What <see cref="ScriptedWorkers"/> tell of one replica. A change ends its connection, so the router hears of it at once.</summary>
/// <param name="channel">Computes its steps. Null: it fails them.</param>
internal sealed class ScriptedReplica(ExpertId id, ModelCard card, IExpertChannel? channel = null)
{
    private volatile ExpertStatus _script = new() { Id = id, State = ExpertState.Ready, Model = card, Worker = "worker-1" };
    private volatile TaskCompletionSource<string>? _connection;
    private volatile bool _isGone, _isUnloaded;
    private int _embeddings;

    public event Action? Changed;

    public ExpertId Id => id;

    public IExpertChannel? Channel => channel;

    /// <summary>What computes behind <see cref="Channel"/>, if that is a toy.</summary>
    public ToyExpert Toy { get; init; } = null!;

    /// <summary>Null on a worker.</summary>
    public JoinedReplica? Joined { get; set; }

    public ModelCard Card => _script.Model!;

    /// <summary>Replicas with the same digest have the same files.</summary>
    public string Digest { get; init; } = ValueHash.Of(id.Value);

    /// <summary>A download and a refusal come before the header is read, so they have no card.</summary>
    public ExpertStatus Status => _script with
    {
        State = _isUnloaded ? ExpertState.Unloaded : _script.State,
        Model = _script.State is ExpertState.Loading or ExpertState.Refused && !_isUnloaded ? null : Card,
        Memory = new(new ModelSource(Card.ModelPath).Machine ?? "here", 1L << 40),
    };

    public bool IsGone => _isGone;

    /// <summary>The router has had it unloaded.</summary>
    public bool IsUnloaded
    {
        get => _isUnloaded;
        set
        {
            _isUnloaded = value;
            Signals.Raise();
        }
    }

    public bool IsConnected => _connection is { Task.IsCompleted: false };

    /// <summary>The load of its newest connection.</summary>
    public ExpertLoad Load { get; private set; } = new();

    /// <summary>Calls for embeddings.</summary>
    public int Embeddings => _embeddings;

    public bool WasHashed { get; set; }

    /// <summary>It tells its digest when this has ended.</summary>
    public Task Hashing { get; set; } = Task.CompletedTask;

    public void CountEmbedding() => Interlocked.Increment(ref _embeddings);

    public void Change(Func<ExpertStatus, ExpertStatus> change)
    {
        _script = change(_script);
        _connection?.TrySetResult("It has changed.");
        Changed?.Invoke();
    }

    /// <returns>Ends the connection, with the reason.</returns>
    public TaskCompletionSource<string> Connect()
    {
        Load = new();
        var connection = _connection = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Signals.Raise();
        return connection;
    }

    public void Leave()
    {
        _isGone = true;
        _connection?.TrySetResult("It has left.");
    }

    public void Return()
    {
        _isGone = false;
        Changed?.Invoke();
    }
}

/// <summary>A model on a machine that joined.</summary>
/// <param name="Name">The machine's name, or that with a dot and a suffix.</param>
/// <param name="Of">The expert whose files it has.</param>
internal sealed record JoinedReplica(string Name, string? Of = null, bool IsOwn = false)
{
    public string Machine => Name.Split('.')[0];
    public ExpertState State { get; init; } = ExpertState.Ready;
    public string? Reason { get; init; }
    public bool IsAway { get; init; }
    public float Speed { get; init; } = 20;
    public Computer? Computer { get; init; } = new("Ryzen 7", 8, 32_000_000_000, []);
}
