using System.Security.Claims;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;

namespace Mesh.Accounts.SignIn;

/// <summary>Who the provider says somebody is. A session stores it.</summary>
/// <param name="Names">The first is shown. A vote that revokes any of them refuses the person.</param>
/// <param name="Values">Those of the configured claim that the settings named.</param>
public sealed record Person(string Id, string[] Names, string[] Values);

/// <summary>Decides who may use the mesh, and in which role. Only the configured claim counts.</summary>
public sealed class Admission(OidcOptions options, IMeshNode node)
{
    private const int MaxName = 64;
    private static readonly string[] NameClaims = ["preferred_username", "email", "upn", "name"];

    private readonly string[] _users = OidcOptions.ValuesOf(options.Users), _admins = OidcOptions.ValuesOf(options.Admins);

    public string AdminRule => _admins.Length == 0
        ? "This mesh gives it to no sign-in (Mesh__Oidc__Admins)."
        : $"It needs {string.Join(" or ", _admins.Select(value => $"'{value}'"))} in the claim '{options.Claim}', which the company's provider gives.";

    /// <param name="token">The claims of a token that is valid.</param>
    public Person PersonOf(ClaimsPrincipal token)
    {
        // Entra's `sub` differs for each application, and its `oid` does not.
        var subject = All("oid").Concat(All("sub")).FirstOrDefault()
            ?? throw HttpErrors.Unauthorized("The token names nobody: it has no 'sub'.", HttpErrors.WrongKey);
        var id = Caller.IdOfSignIn(subject.Issuer, subject.Value);
        var names = NameClaims.SelectMany(claim => All(claim).Take(1)).Select(claim => KeyNameOf(claim.Value)).Where(name => name.Any(char.IsAsciiLetterOrDigit));
        return new(id, [.. names.Append(KeyNameOf(Caller.NameOf(id))).Distinct()], [.. _users.Union(_admins).Intersect(All(options.Claim).Select(one => one.Value))]);

        // FindAll would ignore the case of the claim's name.
        IEnumerable<Claim> All(string type) => token.Claims.Where(claim => claim.Type == type && claim.Value.Length > 0);
    }

    /// <summary>Asked on every request, so that a vote or a changed setting also holds for sessions.</summary>
    public ApiKey Admit(Person person)
    {
        var name = person.Names[0];
        if (node.Configuration?.Security?.RevokedKeys.Any(revoked => person.Names.Contains(revoked, StringComparer.OrdinalIgnoreCase)) == true)
            throw HttpErrors.Unauthorized($"A vote has revoked the access of '{name}'.", HttpErrors.WrongKey);
        var role = person.Values.Any(_admins.Contains) ? ApiKeyRole.Admin
            : person.Values.Any(_users.Contains) ? ApiKeyRole.User
            : throw new HttpException(
                StatusCodes.Status403Forbidden,
                $"'{name}' has signed in, but may not use this mesh: the claim '{options.Claim}' has no value that admits a user. Ask the mesh's operator.",
                "not_admitted");
        return new(name, ApiKeyFile.HashOf(person.Id), role) { User = person.Id };
    }

    /// <summary>A vote can name only what a key could be called. Such a name is also safe in a log, and cannot pass for a machine's.</summary>
    private static string KeyNameOf(string text) => string.Concat(text.Take(MaxName).Select(letter => ApiKeyFile.IsName($"{letter}") ? letter : '-'));
}
