using Mesh.Platform.Keys;

namespace Router.Api.Http.Security;

/// <summary>Checks the credentials of a company's sign-in. The service exists only where one is configured, so no other router loads its libraries.</summary>
internal interface ICompanySignIn
{
    /// <summary>Whether the console can sign in by it.</summary>
    bool HasConsole { get; }

    /// <summary>What makes somebody an admin, for a refusal.</summary>
    string AdminRule { get; }

    /// <summary>Whether it has the form of an access token, or of the console's session.</summary>
    bool Recognizes(string credential);

    /// <returns>A key that stands for the person.</returns>
    /// <exception cref="Mesh.Contracts.Requests.ApiException">401: not valid. 403: not admitted. 503: the provider is down.</exception>
    /// <exception cref="State.StateStoreException">The store of the sessions is down.</exception>
    Task<ApiKey> CheckAsync(HttpContext context, string credential, CancellationToken cancellationToken);
}
