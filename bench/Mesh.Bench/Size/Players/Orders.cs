using Mesh.Contracts.Experts;

namespace Mesh.Bench.Size.Players;

/// <summary>A machine to play.</summary>
/// <param name="Model">Machines that agree in it are replicas of each other.</param>
/// <param name="StepMilliseconds">What a step takes; it computes one at a time. 0: no time.</param>
internal sealed record Part(string Name, string Model, string Token, int StepMilliseconds);

/// <summary>One line of a player's standard input. An empty order only asks for the report.</summary>
internal sealed record Order
{
    /// <summary>The facts that the experts of <see cref="Join"/> claim.</summary>
    public ModelCard? Card { get; init; }

    public IReadOnlyList<Part> Join { get; init; } = [];

    /// <summary>These machines lose their connections and can open none, and all others can again. Null: as before.</summary>
    public IReadOnlyList<string>? Cut { get; init; }
}

/// <summary>A player's answer to each order.</summary>
/// <param name="Fault">Why a machine has ended; null while all run.</param>
/// <param name="Readers">For the beginning of each prompt since the last report, how many machines read it.</param>
internal sealed record Report(string? Fault, Dictionary<string, MachineUse> Machines, Dictionary<ulong, int> Readers);

/// <param name="Bytes">Sent and received on its connections, with TLS.</param>
internal readonly record struct MachineUse(long Bytes, long Steps);
