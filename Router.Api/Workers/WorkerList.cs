using Mesh.Contracts.Experts;

namespace Router.Api.Workers;

/// <summary>The mesh's own workers, also those without an expert. Workers of an earlier release are not in it.</summary>
internal delegate IReadOnlyList<WorkerProfile> WorkerList();
