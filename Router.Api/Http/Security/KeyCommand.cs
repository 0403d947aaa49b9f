using Mesh.Platform.Keys;
using Mesh.Platform.Paths;

namespace Router.Api.Http.Security;

/// <summary>
/// <c>keys add NAME | list | role NAME ROLE | revoke NAME</c>, each with <c>[--file FILE]</c>: makes API keys, says what they open, and takes them back. A new key is
/// all that goes to standard output.
/// </summary>
internal static class KeyCommand
{
    private const string Usage = """
        keys add NAME [--role ROLE] [--file FILE]   makes a key and prints it, this once
        keys list [--file FILE]                     names and roles of all keys
        keys role NAME ROLE [--file FILE]           gives a key another role
        keys revoke NAME [--file FILE]              closes the API to a key

        ROLE is 'user', for answers and for looking at the mesh, as new keys have it; or 'admin', which is needed to change
        experts, to read what the router observed of its callers, and to begin runs of the agent.
        FILE is that of Mesh__ApiKeysFile by default, else .mesh/api-keys. A running router notices a change within a second.
        """;

    public static bool IsMeant(string[] args) => args is ["keys", ..];

    /// <returns>The exit code: 0, 1 when it could not be done, 2 when it was not understood.</returns>
    public static int Run(string[] args, TextWriter output, TextWriter error)
    {
        var rest = args[1..].ToList();
        var file = Environment.GetEnvironmentVariable("Mesh__ApiKeysFile") ?? Path.Combine(".mesh", "api-keys");
        var role = ApiKeyFile.NameOf(ApiKeyRole.User);
        if (!Take("--file", ref file) || rest is ["add", ..] && !Take("--role", ref role))
            return Misunderstood(error);
        var keys = new ApiKeyFile(GivenPath.Here.Resolve(file));
        try
        {
            switch (rest)
            {
                case ["add", var name]:
                    var key = keys.Add(name, RoleOf(role));
                    error.WriteLine($"The key of '{name}', shown this once; its hash is in {keys.FilePath}. The router asks for keys when it runs with Mesh__ApiKeysFile={keys.FilePath}");
                    output.WriteLine(key);
                    return 0;
                case ["list"]:
                    foreach (var known in keys.List())
                        output.WriteLine($"{known.Name}  {known.Hash[..12]}  {Describe(known)}");
                    return 0;
                case ["role", var name, var next]:
                    if (keys.SetRole(name, RoleOf(next)))
                        return 0;
                    error.WriteLine($"There is no key named '{name}' in {keys.FilePath}.");
                    return 1;
                case ["revoke", var name]:
                    if (keys.Revoke(name))
                        return 0;
                    error.WriteLine($"There is no key named '{name}' in {keys.FilePath}.");
                    return 1;
                default:
                    return Misunderstood(error);
            }
        }
        catch (Exception fault) when (fault is ArgumentException or IOException or InvalidDataException or UnauthorizedAccessException)
        {
            error.WriteLine(fault.Message);
            return 1;
        }

        // False: the option has no value.
        bool Take(string option, ref string value)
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

    private static string Describe(ApiKey key) =>
        key.Role is { } role ? ApiKeyFile.NameOf(role) : $"admin, as it was made before keys had roles; to narrow it: keys role {key.Name} user";

    /// <exception cref="ArgumentException">There is no such role.</exception>
    private static ApiKeyRole RoleOf(string name) =>
        ApiKeyFile.RoleOf(name) ?? throw new ArgumentException($"'{(Secrets.AreIn(name) ? "A key" : name)}' is no role: use 'user' or 'admin'.");

    private static int Misunderstood(TextWriter error)
    {
        error.WriteLine(Usage);
        return 2;
    }
}
