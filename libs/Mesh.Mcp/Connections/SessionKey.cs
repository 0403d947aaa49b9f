namespace Mesh.Mcp.Connections;

/// <summary>Names one user's session at one server.</summary>
/// <param name="ServerId">A server that has taken the name since has another id, and is not asked.</param>
public sealed record SessionKey(string Server, string ServerId, string User);
