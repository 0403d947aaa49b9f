namespace Mesh.Contracts.Experts;

/// <summary>The hardware of a worker or a joined machine, for people. Nothing is decided by it.</summary>
/// <param name="Cpu">Null where the system does not name it.</param>
/// <param name="Cores">Logical cores that the process may use.</param>
/// <param name="MemoryBytes">Of the machine, or of its container.</param>
/// <param name="Gpus">Those that it uses.</param>
public sealed record Computer(string? Cpu, int Cores, long MemoryBytes, IReadOnlyList<Gpu> Gpus)
{
    /// <summary>By value, so that a status that is read twice is the same status.</summary>
    public bool Equals(Computer? other) => other is not null && (Cpu, Cores, MemoryBytes) == (other.Cpu, other.Cores, other.MemoryBytes) && Gpus.SequenceEqual(other.Gpus);

    public override int GetHashCode() => HashCode.Combine(Cpu, Cores, MemoryBytes);
}
