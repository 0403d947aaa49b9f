using Mesh.Contracts.Experts;

namespace Mesh.Pools.Experts;

/// <summary>The mesh's own workers, also those without an expert. Workers of an earlier release are not in it.</summary>
public delegate IReadOnlyList<WorkerProfile> WorkerList();
