using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Microsoft.Extensions.Configuration;

namespace Mesh.Governance.Http.Hosting;

/// <summary>The admin that a development mesh creates for its owner. No service signs with the key of a real member.</summary>
public static class DevelopmentAdmin
{
    public const string MeshName = "dev", Name = "ada";

    /// <returns>Null in a mesh with its own genesis, where experts are added by vote, or if this machine lacks the admin's key.</returns>
    public static SigningKey? LoadKey(IConfiguration settings, MeshConfiguration? mesh) =>
        mesh?.Find(Name)?.Has(Role.Admin) == true ? LoadKey(settings, mesh, Name) : null;

    /// <summary>The current key of any member of such a mesh, if it lies beside the admin's.</summary>
    public static SigningKey? LoadKey(IConfiguration settings, MeshConfiguration? mesh, string name)
    {
        if (settings.GetSection(GovernanceOptions.Section).Get<GovernanceOptions>() is not { Development: true } options
            || mesh is not { Mesh: MeshName, Policy.GovernedRegistration: false }
            || mesh.Find(name) is not { } member || Path.GetFileName(name) != name)
            return null;
        var folder = options.MemberKeys.Length > 0
            ? options.MemberKeys : Path.Combine(GovernanceOptions.DataFolder(settings), "governance", "members");
        try
        {
            var key = SigningKey.Load(Path.Combine(folder, $"{name}.key"));
            if (member.Key == key.Verifier.Text)
                return key;
            key.Dispose();
            return null;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return null;
        }
    }
}
