using System.Text;
using Mesh.Platform.Files;

namespace Mesh.Platform.Keys;

/// <summary>
/// The API key of a service of this mesh's own, in a file that only it reads. It is read each time, so that another key takes no restart, and never logged.
/// </summary>
/// <param name="name">Of the key, when it is made here.</param>
/// <param name="file">One line, the key.</param>
/// <param name="keysFile">The mesh's file of API keys, to which the key is added where it is missing; null: the key is given, not made.</param>
/// <param name="role">Of the key, when it is made here.</param>
public sealed class OwnApiKey(string name, string file, string? keysFile, ApiKeyRole role = ApiKeyRole.User)
{
    private const int MostCharacters = 512;
    private readonly Lock _making = new();

    public string Name => name;

    public string FilePath => file;

    /// <summary>The key; made and added to the mesh's keys where that is allowed and it is not there.</summary>
    /// <param name="made">Whether it was made now.</param>
    /// <exception cref="InvalidDataException">The file holds no API key.</exception>
    /// <exception cref="IOException">A file cannot be read or written.</exception>
    public string Read(out bool made)
    {
        made = false;
        if (keysFile is null)
            return Read();
        lock (_making)
        {
            var keys = new ApiKeyFile(keysFile);
            if (Path.Exists(file) && ApiKeyFile.HashOf(Read()) is var hash && keys.List().Any(k => k.Hash == hash))
                return Read();
            keys.Revoke(name);
            DurableFile.Write(file, Encoding.UTF8.GetBytes(keys.Add(name, role) + Environment.NewLine));
            made = true;
            return Read();
        }
    }

    private string Read()
    {
        var key = TextFile.Read(file).Trim();
        return key.Length is > 0 and <= MostCharacters && key.All(c => char.IsBetween(c, '!', '~')) ? key : throw new InvalidDataException($"{file} holds no API key: one line is expected.");
    }
}
