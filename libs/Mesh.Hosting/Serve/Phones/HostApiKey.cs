using Mesh.Hosting.Starting;
using Mesh.Platform.Keys;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Serve.Phones;

/// <summary>The key that a platform gives to <c>mesh serve --host</c> and to its clients. Nobody there could copy a key from the terminal.</summary>
internal static class HostApiKey
{
    public const string Setting = "Mesh:HostApiKey";

    /// <summary>Of the setting, and of the key in the file of keys.</summary>
    public const string Name = "Mesh__HostApiKey";

    /// <summary>22 letters and digits hold 128 bits. The router takes no key of more than 512.</summary>
    private const int MinLength = 22, MaxLength = 512;

    /// <summary>Puts its hash into the file. The key of an earlier start ends, also if none is given now.</summary>
    /// <returns>Whether one is given.</returns>
    /// <exception cref="StartException">It is no usable key, or the file cannot be changed.</exception>
    public static bool Apply(string keysFile, IConfiguration configuration)
    {
        // A secret that comes from a file often ends with a line break.
        var key = configuration[Setting]?.Trim() ?? "";
        if (key.Length > 0 && (key.Length is < MinLength or > MaxLength || !key.All(c => char.IsBetween(c, '!', '~'))))
            throw new StartException($"{Name} must have {MinLength} to {MaxLength} ASCII characters, without spaces.");
        try
        {
            var keys = new ApiKeyFile(keysFile);
            if (key.Length > 0)
                keys.Set(Name, key);
            else if (keys.List().Any(known => known.Name == Name))
                keys.Revoke(Name);
            return key.Length > 0;
        }
        catch (Exception fault) when (fault is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new StartException($"Cannot update the API keys: {fault.Message}");
        }
    }
}
