using Mesh.Platform.Keys;
using Microsoft.AspNetCore.Http;

namespace ServiceDefaults;

/// <summary>Finds what a request shows: as <c>Authorization: Bearer</c>, or in a header of its own as Anthropic's and Azure's clients send it.</summary>
public static class Credentials
{
    private const string Scheme = "Bearer ";

    /// <summary>A key of the mesh goes first, since a client may fill another header with a placeholder. Nothing is checked.</summary>
    public static string? Of(HttpRequest request)
    {
        var (headers, first) = (request.Headers, (string?)null);
        var authorization = headers.Authorization.ToString();
        var bearer = authorization.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) ? authorization[Scheme.Length..]
            : ApiKeyFile.IsKey(authorization) ? authorization : "";
        foreach (var shown in (ReadOnlySpan<string>)[bearer.Trim(), headers["x-api-key"].ToString().Trim(), headers["api-key"].ToString().Trim()])
        {
            if (ApiKeyFile.IsKey(shown))
                return shown;
            first ??= shown.Length > 0 ? shown : null;
        }
        return first;
    }
}
