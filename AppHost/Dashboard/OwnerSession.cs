using Mesh.Governance.Http.Hosting;
using Mesh.Hosting.Starting;
using Mesh.Ledger.Signing;

namespace AppHost.Dashboard;

/// <summary>AppHost's session as the owner of a development mesh. Its secret is only in memory, and it ends with AppHost.</summary>
internal sealed class OwnerSession(MeshSettings mesh, TimeProvider time) : IDisposable
{
    private readonly Lock _gate = new();
    private volatile string? _secret;

    public string? Secret => _secret;

    /// <returns>False if the admin's key cannot be read, or the data folder cannot be written.</returns>
    public bool TryStart()
    {
        var folder = mesh.VariablesOf("router").GetValueOrDefault("Mesh__Governance__MemberKeys") is { Length: > 0 } given
            ? given : Path.Combine(mesh.Data, "governance", "members");
        try
        {
            using var admin = SigningKey.Load(Path.Combine(folder, $"{DevelopmentAdmin.Name}.key"));
            var sessions = OwnerSecrets.Sessions(mesh.Data, time);
            lock (_gate)
            {
                // A command and a poll may both have found no session.
                if (_secret is null || !sessions.IsValid(_secret, admin.Verifier))
                    _secret = sessions.Add(admin);
            }
            return true;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return false;
        }
    }

    public void Dispose()
    {
        try
        {
            if (_secret is { } secret)
                OwnerSecrets.Sessions(mesh.Data, time).Remove(secret);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // The file holds only a hash, and nobody has the secret any more.
        }
    }
}
