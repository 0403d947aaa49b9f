using Mesh.Accounts.Keys;
using Mesh.Platform.Keys;
using Mesh.Platform.Paths;

namespace Router.Api.Http.Security;

/// <summary>
/// <c>keys add | list | role | limit | replace | revoke</c>: makes API keys, says what they open, and takes them back.
/// A new key is all that goes to standard output.
/// </summary>
internal static class KeyCommand
{
    private const string Usage = """
        keys add NAME [--role ROLE] [--models NAMES] [--tokens-per-day TOKENS] [--expires WHEN] [--user USER] [--link URL] [--file FILE]
                                                    Create a key and print it once
        keys list [--file FILE]                     List the names, roles and limits of all keys
        keys role NAME ROLE [--file FILE]           Change a key's role
        keys limit NAME [--models NAMES] [--tokens-per-day TOKENS] [--expires WHEN] [--file FILE]
                                                    Change a key's limits, and keep its secret
        keys replace NAME [--link URL] [--file FILE]
                                                    Give a key a new secret, and keep its user
        keys revoke NAME [--file FILE]              Revoke a key

        NAMES is a list such as A,B, or 'all'. TOKENS is a number, or 'unlimited'. WHEN is 12h, 30d, 2030-12-31, or 'never'.
        ROLE is 'user' (the default) or 'admin'. A user can request answers and view the mesh. An admin can also change
        experts, read the router's observations of its callers, and start runs of the self-improvement agent.
        USER gets the key as a further one: the name of one of their keys, their id, or 'local'. URL is where devices reach the mesh.
        FILE defaults to Mesh__ApiKeysFile, or else .mesh/api-keys. A running router picks up changes within a second.
        """;

    /// <returns>The exit code: 0, 1 when it could not be done, 2 when it was not understood.</returns>
    public static int Run(string[] args, TextWriter output, TextWriter error, TimeProvider? time = null)
    {
        var rest = args[1..].ToList();
        string? models = null, tokens = null, expires = null, user = null, link = null;
        var file = Environment.GetEnvironmentVariable("Mesh__ApiKeysFile") ?? Path.Combine(".mesh", "api-keys");
        var role = ApiKeyFile.NameOf(ApiKeyRole.User);
        if (!Take("--file", ref file) || rest is ["add", ..] && !Take("--role", ref role))
            return Misunderstood(error);
        if (rest is ["add" or "limit", ..] && !(Take("--models", ref models) && Take("--tokens-per-day", ref tokens) && Take("--expires", ref expires)))
            return Misunderstood(error);
        if ((rest is ["add", ..] && !Take("--user", ref user)) || (rest is ["add" or "replace", ..] && !Take("--link", ref link)))
            return Misunderstood(error);
        if (link is not null && !SignInLinks.IsAddress(link))
            return Misunderstood(error, "The address of a sign-in link must be like https://mesh.example.org.");
        var (keys, now) = (new ApiKeyFile(GivenPath.Here.Resolve(file!)), (time ?? TimeProvider.System).GetUtcNow());
        if (rest is ["limit", _] && (models ?? tokens ?? expires) is null)
            return Misunderstood(error, "Name a limit to change: --models, --tokens-per-day or --expires.");
        try
        {
            Limit(KeyLimits.None);
        }
        catch (ArgumentException fault)
        {
            return Misunderstood(error, fault.Message);
        }
        try
        {
            switch (rest)
            {
                case ["add", var name]:
                    var owner = user is null ? null : KeyOwner.Find(keys.List(), user);
                    var key = keys.Add(name, RoleOf(role!), Limit(owner?.LimitsFor(RoleOf(role!)) ?? KeyLimits.None), owner?.Id);
                    error.WriteLine($"Created the key '{name}'. It is shown only once; its hash is in {keys.FilePath}. "
                        + $"To require a key from everybody, start the router with Mesh__ApiKeysFile={keys.FilePath}");
                    return Show(key);
                case ["replace", var name]:
                    if (keys.Replace(name) is not { } secret)
                        return Missing(name);
                    error.WriteLine($"The key '{name}' has a new secret, and the old one opens nothing. Its memories, chats and limits stay.");
                    return Show(secret);
                case ["--help" or "-h"]:
                    output.WriteLine(Usage);
                    return 0;
                case ["list"]:
                    var all = keys.List();
                    var budgets = all.ToLookup(one => one.UserId, one => one.Limits.TokensPerDay);
                    foreach (var known in all.Select(one => one.WithBudget(budgets[one.UserId].Min())))
                        output.WriteLine($"{known.Name}  {known.Hash[..12]}  {Describe(known)}{Describe(known.Limits, now)}{UserOf(known)}");
                    return 0;
                case ["role", var name, var next]:
                    return keys.SetRole(name, RoleOf(next)) ? 0 : Missing(name);
                case ["limit", var name]:
                    return keys.SetLimits(name, Limit) ? 0 : Missing(name);
                case ["revoke", var name]:
                    var before = keys.List();
                    if (!keys.Revoke(name))
                        return Missing(name);
                    error.WriteLine($"Revoked the key '{name}'.");
                    if (before.Any(one => one.Name == name && one.Role == ApiKeyRole.Invitation))
                        error.WriteLine($"Those who have accepted this invitation keep their own keys, whose names start with '{name}-'.");
                    foreach (var id in before.Where(one => one.Role != ApiKeyRole.Invitation).Select(one => one.UserId)
                        .Except([UserIds.Local, .. keys.List().Select(one => one.UserId)]))
                        error.WriteLine($"Its user's memories and chats stay, but a new key does not get them by its name. "
                            + $"To give them to one: mesh api-keys add NAME --user \"{id}\"{Environment.NewLine}To delete them: mesh users delete \"{id}\"");
                    return 0;
                default:
                    return Misunderstood(error);
            }
        }
        catch (Exception fault) when (fault is ArgumentException or IOException or InvalidDataException or UnauthorizedAccessException)
        {
            error.WriteLine(fault.Message);
            return 1;
        }

        int Show(string key)
        {
            output.WriteLine(key);
            if (link is not null)
                Array.ForEach([$"Sign-in link: {SignInLinks.Of(link, key)}", .. QrCode.Draw(SignInLinks.Of(link, key))], error.WriteLine);
            return 0;
        }

        int Missing(string name)
        {
            error.WriteLine($"There is no key named '{name}' in {keys.FilePath}.");
            return 1;
        }

        // What no option names stays as it is.
        KeyLimits Limit(KeyLimits old) => new(
            models switch { null => old.Models, "all" => null, _ => KeyLimits.ParseModels(models.Split(',')) },
            tokens switch { null => old.TokensPerDay, "unlimited" => null, _ => KeyLimits.ParseTokens(tokens) },
            expires switch { null => old.Expires, "never" => null, _ => KeyLimits.ParseExpiry(expires, now) });

        // False: the option has no value.
        bool Take(string option, ref string? value)
        {
            if (rest.IndexOf(option) is not (>= 0 and var at))
                return true;
            if (at + 1 == rest.Count)
                return false;
            value = rest[at + 1];
            rest.RemoveRange(at, 2);
            return true;
        }
    }

    private static string UserOf(ApiKey key) => key.User is not { } id || (id != UserIds.Local && Caller.NameOf(id) == key.Name) ? ""
        : $"  user={(id == UserIds.Local ? UserIds.LocalName : Caller.NameOf(id))}";

    private static string Describe(ApiKey key) =>
        key.Role is { } role ? ApiKeyFile.NameOf(role) : $"admin (created before keys had roles; to restrict it: keys role {key.Name} user)";

    private static string Describe(KeyLimits limits, DateTimeOffset now) =>
        string.Concat(limits.ToWords().Select(word => $"  {word}")) + (limits.Expires <= now ? " (expired)" : "");

    /// <exception cref="ArgumentException">There is no such role.</exception>
    private static ApiKeyRole RoleOf(string name) =>
        ApiKeyFile.RoleOf(name) ?? throw new ArgumentException($"'{(Secrets.AreIn(name) ? "A key" : name)}' is not a valid role. Use 'user' or 'admin'.");

    private static int Misunderstood(TextWriter error, string message = Usage)
    {
        error.WriteLine(message);
        return 2;
    }
}
