using System.Security.Claims;

namespace Mesh.Platform.Keys;

public enum CredentialKind
{
    /// <summary>The account that runs the mesh, its token, or a browser of <c>mesh open</c>.</summary>
    Owner,

    /// <summary>Another account of the computer, or of a joined machine.</summary>
    Guest,

    Key,

    /// <summary>A company's sign-in.</summary>
    SignIn,

    /// <summary>The account that has joined a machine, at its door.</summary>
    Machine,

    /// <summary>The token of governance, the agent or AppHost.</summary>
    Service,
}

/// <summary>Who has sent a request, and how they proved it.</summary>
/// <param name="key">Has the credential's name, role and limits, whatever its kind. Null for the owner.</param>
public sealed class MeshIdentity(CredentialKind kind, Caller caller, ApiKey? key) : ClaimsIdentity(Scheme)
{
    public const string Scheme = "mesh";

    public CredentialKind Kind => kind;

    public Caller Caller => caller;

    public ApiKey? Key => key;

    public bool IsAdmin => key is null or { IsAdmin: true };

    public static MeshIdentity Owner() => new(CredentialKind.Owner, new(UserIds.Local), null);

    /// <param name="caller">Its name stands for the credential's.</param>
    public static MeshIdentity Keyless(CredentialKind kind, Caller caller) => new(kind, caller, new(caller.Name!, "", ApiKeyRole.User));

    /// <summary>Its id outlasts the token. Governance only asks questions; the agent reads observations, and AppHost changes models.</summary>
    public static MeshIdentity OfService(string name) =>
        new(CredentialKind.Service, new(Caller.IdOfService(name)), new(name, "", name == LocalTokens.Governance ? ApiKeyRole.User : ApiKeyRole.Admin));
}
