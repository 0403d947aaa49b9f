using Mesh.Hosting.Starting;
using Mesh.Platform.Files;
using Mesh.Platform.Keys;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Serve.Phones;

/// <summary>A mesh that served phones before, and now serves only this computer.</summary>
/// <remarks><c>--host</c> is not remembered: scripts and <c>mesh run</c> rely on a plain start to open no port, perhaps on a foreign network.</remarks>
public sealed record LockedOut(string Message, string Remedy)
{
    /// <returns>Null: <c>--host</c> is given, or no phone has a link and a key.</returns>
    public static LockedOut? Find(string data, IConfiguration configuration)
    {
        if (configuration[StartArguments.Host] is { Length: > 0 } || SignInLink.LastAddress(data) is not { } address || !HasKeys(data, configuration))
            return null;
        var url = new Uri(address);
        var certificate = url.Scheme == Uri.UriSchemeHttps ? " --cert FILE" : "";
        return new($"Phones cannot reach this mesh at {address}, because `mesh serve` does not remember --host.",
            $"Start it with `mesh serve --host {url.IdnHost} --port {url.Port}{certificate}`. "
            + $"If no phone needs it, delete {Path.Combine(data, SignInLink.FileName)}.");
    }

    private static bool HasKeys(string data, IConfiguration configuration)
    {
        try
        {
            return configuration["Mesh:ApiKeysFile"] is { Length: > 0 }
                || BestEffort.Try(() => new ApiKeyFile(Path.Combine(data, "api-keys")).List().FirstOrDefault()) is not null;
        }
        catch (InvalidDataException)
        {
            return true;   // a start without --host does not need that file
        }
    }
}
