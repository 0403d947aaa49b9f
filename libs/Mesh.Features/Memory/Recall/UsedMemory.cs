namespace Mesh.Features.Memory.Recall;

public sealed record UsedMemory(string Id, string Question, string Correction, bool Shared);
