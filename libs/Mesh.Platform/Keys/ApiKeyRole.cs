namespace Mesh.Platform.Keys;

/// <summary>What an API key opens.</summary>
public enum ApiKeyRole
{
    /// <summary>Answers, and looking at the mesh.</summary>
    User,

    /// <summary>Also: changing experts, what the router observed of its callers and their keys, and beginning runs of the agent.</summary>
    Admin,

    /// <summary>Asking as a guest, and getting the key of a new user.</summary>
    Invitation,
}
