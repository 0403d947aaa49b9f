using Mesh.Contracts.Servers;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;

namespace Mesh.Servers;

/// <summary>Reads a server's API key for each request, so that a new key needs no restart.</summary>
internal static class ServerKey
{
    private const int MaxBytes = 8192;

    /// <returns>Null: the address names none.</returns>
    /// <exception cref="ServerException">It is missing or unusable. The message names no variable: a person may have typed the key in its place.</exception>
    public static string? Read(ServerAddress address)
    {
        var key = address.KeyVariable is { } name ? Environment.GetEnvironmentVariable(name) ?? throw Refusal("The variable that key_env names is not set.")
            : address.KeyFile is { } path ? ReadFile(path)
            : null;
        key = key?.Trim();
        return key is null || (key.Length is > 0 and <= MaxBytes && !key.AsSpan().ContainsAnyExceptInRange(' ', '~'))
            ? key
            : throw Refusal("Its key must be one line of ASCII characters.");
    }

    private static string ReadFile(string path)
    {
        try
        {
            return TextFile.Read(path, MaxBytes);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw Refusal($"The file that key_file names {(File.Exists(path) ? "cannot be read as a short text" : "does not exist")}.");
        }
    }

    private static ServerException Refusal(string message) => new(message) { IsRefusal = true };
}
