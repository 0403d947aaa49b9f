using System.Collections.Concurrent;
using System.Security.Cryptography;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Timing;
using Mesh.Platform.Keys;
using Mesh.Store;

namespace Mesh.Accounts.SignIn;

/// <summary>
/// The browsers that have signed in. The database has a hash of each secret, so every router knows it, also after a restart.
/// The page sends the secret as it would a key. Unlike a cookie, no other page can make the browser send it. Safe for concurrent use.
/// </summary>
public sealed class ConsoleSessions(OidcOptions options, SqlState store, TimeProvider time)
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(12), Recheck = TimeSpan.FromSeconds(5);

    private const string SessionStart = "mesh-session-", LinkStart = "mesh-link-";
    private const int SecretDigits = 64, MaxCached = 10_000;
    private static readonly TimeSpan LinkLifetime = TimeSpan.FromMinutes(2), RecheckTimeout = TimeSpan.FromSeconds(1);
    private static readonly Entry Ended = new(null, default);

    private readonly ConcurrentDictionary<string, (Entry Entry, long ReadAt)> _cached = [];

    public static bool IsSession(string credential) => IsSecret(credential, SessionStart);

    /// <summary>A link passes through the browser's history, so it works only once.</summary>
    public Task<string> CreateLinkAsync(Person person, CancellationToken cancellationToken) => CreateAsync(LinkStart, person, LinkLifetime, cancellationToken);

    /// <returns>The secret of a new session.</returns>
    public async Task<string> BeginAsync(string link, CancellationToken cancellationToken)
    {
        var (entry, tag) = IsSecret(link, LinkStart) ? await store.ReadAsync<Entry>(KeyOf(link), cancellationToken) : default;
        if (PersonOf(entry) is not { } person || !await store.TryWriteAsync(KeyOf(link), Ended, tag, cancellationToken))
            throw new HttpException(StatusCodes.Status403Forbidden, "This sign-in was already used, or it has expired. Sign in again.", "invalid_link");
        await EndAsync(link, cancellationToken);   // the write above has no expiry
        return await CreateAsync(SessionStart, person, Lifetime, cancellationToken);
    }

    /// <summary>Other routers refuse it after <see cref="Recheck"/>.</summary>
    public async Task EndAsync(string secret, CancellationToken cancellationToken)
    {
        await store.PutAsync(KeyOf(secret), Ended, LinkLifetime, cancellationToken);
        _cached.TryRemove(KeyOf(secret), out _);
    }

    /// <summary>While the store is down, a session that this router has seen goes on.</summary>
    public async Task<Person> FindAsync(string secret, CancellationToken cancellationToken)
    {
        var key = KeyOf(secret);
        var entry = !_cached.TryGetValue(key, out var cached) ? await ReadAsync(key, cancellationToken)
            : time.GetElapsedTime(cached.ReadAt) >= Recheck && _cached.TryUpdate(key, (cached.Entry, time.GetTimestamp()), cached)
                ? await RecheckAsync(key, cached.Entry, cancellationToken)
                : cached.Entry;
        return PersonOf(entry) ?? throw HttpErrors.Unauthorized("Your sign-in has ended. Sign in again.", HttpErrors.WrongKey);
    }

    private async Task<Entry?> RecheckAsync(string key, Entry known, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(RecheckTimeout, time, cancellationToken);
        try
        {
            return await ReadAsync(key, deadline.Token);
        }
        catch (Exception fault) when (fault is StateStoreException || (fault is OperationCanceledException && deadline.HasPassed))
        {
            return known;
        }
    }

    private async Task<Entry?> ReadAsync(string key, CancellationToken cancellationToken)
    {
        var (entry, _) = await store.ReadAsync<Entry>(key, cancellationToken);
        if (_cached.Count >= MaxCached)
            _cached.Clear();
        if (PersonOf(entry) is null)
            _cached.TryRemove(key, out _);
        else
            _cached[key] = (entry!, time.GetTimestamp());
        return entry;
    }

    private async Task<string> CreateAsync(string start, Person person, TimeSpan life, CancellationToken cancellationToken)
    {
        var secret = start + RandomNumberGenerator.GetHexString(SecretDigits, lowercase: true);
        await store.PutAsync(KeyOf(secret), new Entry(person, time.GetUtcNow() + life), life, cancellationToken);
        return secret;
    }

    private Person? PersonOf(Entry? entry) => entry?.Expires > time.GetUtcNow() ? entry.Person : null;

    /// <summary>Another provider, client or claim ends all sessions.</summary>
    private string KeyOf(string secret) => $"sign-in-{ApiKeyFile.HashOf($"{options.Authority}\n{options.ClientId}\n{options.Claim}\n{secret}")}";

    private static bool IsSecret(string text, string start) => text.Length == start.Length + SecretDigits && text.StartsWith(start, StringComparison.Ordinal);

    private sealed record Entry(Person? Person, DateTimeOffset Expires);
}
