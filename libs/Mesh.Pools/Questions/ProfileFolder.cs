using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Gating;

namespace Mesh.Pools.Questions;

/// <summary>Keeps the measured profile of each reader, which takes minutes to make. It is a cache: a file that is missing, stale or damaged is only made again.</summary>
/// <param name="folder">Null: nothing is kept.</param>
public sealed class ProfileFolder(string? folder)
{
    private const int Version = 8, MaxBytes = 16 << 20;

    /// <param name="identity">See <see cref="ExampleRoll.IdentityOf"/>.</param>
    internal ReaderProfile? Find(ExpertId reader, string identity)
    {
        try
        {
            return folder is not null && new FileInfo(PathOf(reader)) is { Exists: true, Length: <= MaxBytes } file
                && JsonSerializer.Deserialize<Kept>(File.ReadAllBytes(file.FullName), JsonSerializerOptions.Web) is { Version: Version, Profile: { } profile } kept
                && kept.Reader == HashOf(identity) && profile.IsSound() ? profile : null;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or JsonException)
        {
            return null;
        }
    }

    internal void Keep(ExpertId reader, string identity, ReaderProfile profile)
    {
        try
        {
            if (folder is null)
                return;
            Directory.CreateDirectory(folder);
            File.WriteAllBytes(PathOf(reader), JsonSerializer.SerializeToUtf8Bytes(new Kept(Version, HashOf(identity), profile), JsonSerializerOptions.Web));
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            // The next start measures it again.
        }
    }

    private static string HashOf(string identity) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(identity)));

    private string PathOf(ExpertId reader) => Path.Combine(folder!, $"{reader}.json");

    private sealed record Kept(int Version, string Reader, ReaderProfile? Profile);
}
