using System.CommandLine;
using Mesh.Platform.Keys;
using Mesh.Platform.Paths;

namespace Mesh.Accounts.Keys;

/// <summary>Carries out a <see cref="KeyCommand"/>. A new key is all that goes to standard output.</summary>
public static class KeyChanges
{
    /// <param name="link">Where devices reach the mesh. Null: no sign-in link is shown.</param>
    /// <returns>The exit code: 0, 1 when it could not be done, 2 when it was not understood.</returns>
    public static int Run(ParseResult words, string file, string? link, TextWriter output, TextWriter error, DateTimeOffset now)
    {
        var command = words.CommandResult.Command;
        var (name, models, tokens, expires) = (ValueOf("name")!, ValueOf("--models"), ValueOf("--tokens-per-day"), ValueOf("--expires"));
        if (link is not null && !SignInLinks.IsAddress(link))
            return Misunderstood(error, "The address of a sign-in link must be like https://mesh.example.org.");
        if (command.Name == "limit" && (models ?? tokens ?? expires) is null)
            return Misunderstood(error, "Name a limit to change: --models, --tokens-per-day or --expires.");
        var keys = new ApiKeyFile(GivenPath.Here.Resolve(file));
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
            switch (command.Name)
            {
                case "add":
                    var role = RoleOf(ValueOf("--role")!);
                    var owner = ValueOf("--user") is { } user ? KeyOwner.Find(keys.List(), user) : null;
                    var key = keys.Add(ApiKeyFile.ChosenName(name), role, Limit(owner?.LimitsFor(role) ?? KeyLimits.None), owner?.Id);
                    error.WriteLine($"Created the key '{name}'. It is shown only once; its hash is in {keys.FilePath}. "
                        + $"To require a key from everybody, start the router with Mesh__ApiKeysFile={keys.FilePath}");
                    return Show(key);
                case "replace":
                    if (keys.Replace(name) is not { } secret)
                        return Missing();
                    error.WriteLine($"The key '{name}' has a new secret, and the old one opens nothing. Its memories, chats and limits stay.");
                    return Show(secret);
                case "list":
                    var all = keys.List();
                    var budgets = all.ToLookup(one => one.UserId, one => one.Limits.TokensPerDay);
                    foreach (var known in all.Select(one => one.WithBudget(budgets[one.UserId].Min())))
                        output.WriteLine($"{known.Name}  {known.Hash[..12]}  {Describe(known)}{Describe(known.Limits, now)}{UserOf(known)}");
                    return 0;
                case "role":
                    return keys.SetRole(name, RoleOf(ValueOf("role")!)) ? 0 : Missing();
                case "limit":
                    return keys.SetLimits(name, Limit) ? 0 : Missing();
                case "revoke":
                    var before = keys.List();
                    if (!keys.Revoke(name))
                        return Missing();
                    error.WriteLine($"Revoked the key '{name}'.");
                    if (before.Any(one => one.IsNamed(name) && one.Role == ApiKeyRole.Invitation))
                        error.WriteLine($"Those who have accepted this invitation keep their own keys, whose names start with '{name}-'.");
                    foreach (var id in before.Where(one => one.Role != ApiKeyRole.Invitation).Select(one => one.UserId)
                        .Except([UserIds.Local, .. keys.List().Select(one => one.UserId)]))
                        error.WriteLine($"Its user's memories and chats stay, but a new key does not get them by its name. "
                            + $"To give them to one: mesh api-keys add NAME --user \"{id}\"{Environment.NewLine}To delete them: mesh users delete \"{id}\"");
                    return 0;
                default:
                    throw new InvalidOperationException($"There is no command '{command.Name}'.");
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

        int Missing()
        {
            error.WriteLine($"There is no key named '{name}' in {keys.FilePath}.");
            return 1;
        }

        // What no option names stays as it is.
        KeyLimits Limit(KeyLimits old) => new(
            models switch { null => old.Models, "all" => null, _ => KeyLimits.ParseModels(models.Split(',')) },
            tokens switch { null => old.TokensPerDay, "unlimited" => null, _ => KeyLimits.ParseTokens(tokens) },
            expires switch { null => old.Expires, "never" => null, _ => KeyLimits.ParseExpiry(expires, now) });

        string? ValueOf(string word) => command.Children.Any(child => child.Name == word) ? words.GetValue<string?>(word) : null;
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

    private static int Misunderstood(TextWriter error, string message)
    {
        error.WriteLine(message);
        return 2;
    }
}
