namespace Mesh.Pools.Queueing;

/// <summary>The limits of one pool's queue.</summary>
/// <param name="MaxConcurrent">Answers that are generated at the same time, 1 or more.</param>
/// <param name="MaxQueued">Answers that may wait for their turn.</param>
/// <param name="QueueTimeout">Longest wait for a turn.</param>
/// <param name="BackgroundShare">Share of the places and tokens that the mesh's own work takes at most, above 0 and below 1.</param>
public sealed record QueueLimits(int MaxConcurrent, int MaxQueued, TimeSpan QueueTimeout, double BackgroundShare);
