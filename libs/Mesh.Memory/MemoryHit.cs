namespace Mesh.Memory;

/// <summary>A memory that answers a question.</summary>
/// <param name="Score">At most 1, which is the same question.</param>
public readonly record struct MemoryHit(string Scope, string Id, double Score);
