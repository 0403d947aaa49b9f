using System.Text.Json;

namespace Mesh.Swarm.Units;

/// <summary>The format of messages and of stored state: <c>{"version":1,"body":...}</c>.</summary>
public static class SwarmJson
{
    public const int Version = 1;

    /// <summary>The largest message is a <see cref="Agents.Birth"/>, usually 0.6 to 1.6 MB.</summary>
    public const int MostBytes = 4_000_000;

    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web) { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    public static byte[] Write<T>(T body) => JsonSerializer.SerializeToUtf8Bytes(new Envelope<T>(Version, body), Options);

    /// <exception cref="InvalidDataException">It is too large, of another version, or no such message.</exception>
    public static T Read<T>(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length > MostBytes)
            throw new InvalidDataException($"A message of the swarm can have at most {MostBytes} bytes, not {bytes.Length}.");
        try
        {
            using var document = JsonDocument.Parse(bytes);
            var version = document.RootElement.GetProperty("version").GetInt32();
            return version == Version
                ? document.RootElement.GetProperty("body").Deserialize<T>(Options)!
                : throw new InvalidDataException($"This program reads version {Version} of the swarm's data, not version {version}.");
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new InvalidDataException($"The swarm's data is not a valid {typeof(T).Name}.", e);
        }
    }

    internal static async Task<T?> ReadAsync<T>(this IUnitStore store, string key, CancellationToken cancellationToken) where T : class =>
        await store.GetAsync(key, cancellationToken) is { } bytes ? Read<T>(bytes) : null;

    internal static async Task<T> RequireAsync<T>(this IUnitStore store, string key, CancellationToken cancellationToken) where T : class =>
        await store.ReadAsync<T>(key, cancellationToken) ?? throw new InvalidDataException($"The swarm's state has lost the key '{key}'.");

    private sealed record Envelope<T>(int Version, T Body);
}
