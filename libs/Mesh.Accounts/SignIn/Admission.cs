using System.Security.Claims;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;

namespace Mesh.Accounts.SignIn;

/// <summary>Who the provider says somebody is. A session stores it.</summary>
/// <param name="Names">The first is shown. A vote that revokes any of them refuses the person.</param>
/// <param name="Values">Those of the configured claim that the settings named.</param>
public sealed record Person(string Id, string[] Names, string[] Values)
{
    /// <summary>The id under which releases before data format 49 knew the holder of this token. Null: it was <see cref="Id"/>.</summary>
    [JsonIgnore]
    public string? FormerId { get; init; }

    /// <summary>The provider has left the configured claim out of the token, and only points to it.</summary>
    [JsonIgnore]
    public bool HasOverage { get; init; }
}

/// <summary>Decides who may use the mesh, and in which role. Only the configured claim counts.</summary>
public sealed class Admission(OidcOptions options, IMeshNode node)
{
    private const int MaxName = 64, OktaIdLength = 20;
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
        // Okta's ID token has the user's id in `sub`. Its access token has that in `uid`, and the login in `sub`.
        // Elsewhere `uid` is any attribute, which people may be able to choose. Nobody can choose the `jti` by which Okta's tokens are told.
        var uid = HasJti("AT.") && All("cid").Any() ? All("uid").FirstOrDefault() : null;
        var id = IdOf(uid ?? subject);
        var login = uid is not null ? subject : HasJti("ID.") ? All("preferred_username").FirstOrDefault() : null;
        // An access token's `sub` can be configured. If it is a user's id, it stands for that user and is nobody's former one.
        var former = login is null || (login.Value.Length == OktaIdLength && login.Value.StartsWith("00u", StringComparison.Ordinal)) ? null : IdOf(login);
        var names = NameClaims.SelectMany(claim => All(claim).Take(1)).Concat(uid is null ? [] : All("sub")).Select(claim => claim.Value)
            .Concat(new[] { id, former }.OfType<string>().Select(Caller.NameOf)).Select(KeyNameOf).Where(name => name.Any(char.IsAsciiLetterOrDigit));
        return new(id, [.. names.Distinct()], [.. _users.Union(_admins).Intersect(All(options.Claim).Select(one => one.Value))])
        {
            FormerId = uid is null ? null : former,
            HasOverage = !All(options.Claim).Any() && (All("_claim_names").Any(NamesClaim) || (options.Claim == "groups" && All("hasgroups").Any())),
        };

        bool HasJti(string start) => All("jti").Any(claim => claim.Value.StartsWith(start, StringComparison.Ordinal));

        bool NamesClaim(Claim pointers) => pointers.ValueType == "JSON" && JsonElement.Parse(pointers.Value).TryGetProperty(options.Claim, out _);

        static string IdOf(Claim claim) => Caller.IdOfSignIn(claim.Issuer, claim.Value);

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
                StatusCodes.Status403Forbidden, $"'{name}' has signed in, but may not use this mesh: {ReasonOf(person)}", "not_admitted");
        return new(name, ApiKeyFile.HashOf(person.Id), role) { User = person.Id };
    }

    private string ReasonOf(Person person) => person.HasOverage
        ? $"the provider has left the claim '{options.Claim}' out of the token, as Entra does for a member of over 200 groups. "
            + "Ask the mesh's operator to use app roles, or to have only the groups sent that are assigned to the application."
        : $"the claim '{options.Claim}' has no value that admits a user. Ask the mesh's operator.";

    /// <summary>A vote can name only what a key could be called. Such a name is also safe in a log, and cannot pass for a machine's.</summary>
    /// <remarks>It stays ASCII, because stored votes name people that way.</remarks>
    private static string KeyNameOf(string text) =>
        string.Concat(text.Take(MaxName).Select(letter => char.IsAscii(letter) && ApiKeyFile.IsName($"{letter}") ? letter : '-'));
}
