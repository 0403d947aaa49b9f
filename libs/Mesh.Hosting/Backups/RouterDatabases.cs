namespace Mesh.Hosting.Backups;

/// <summary>The router's SQLite files, as paths in the data folder. A library cannot reference the router, so the command names them.</summary>
/// <param name="ForgetApprovals">The SQL that removes waiting calls from <paramref name="Calls"/>.</param>
public sealed record RouterDatabases(string Users, string Chats, string Usage, string Calls, string ForgetApprovals);
