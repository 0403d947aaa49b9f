using Mesh.Contracts.Requests;
using Mesh.Platform.Keys;

namespace Mesh.Accounts.Keys;

/// <summary>Where the owner's changes to keys go. This router obeys a change when its call returns.</summary>
/// <remarks>A name or a limit that is not valid throws <see cref="ArgumentException"/>.</remarks>
public interface IKeyStore
{
    /// <returns>With each key, whether it is in the database instead of the file.</returns>
    Task<List<(ApiKey Key, bool IsShared)>> ListAsync(CancellationToken cancellationToken);

    /// <returns>The new key.</returns>
    Task<string> AddAsync(string name, ApiKeyRole role, KeyLimits limits, string? user, CancellationToken cancellationToken);

    /// <returns>The new secret. Null: there is no such key.</returns>
    Task<string?> ReplaceAsync(string name, CancellationToken cancellationToken);

    /// <returns>False: there is no such key.</returns>
    Task<bool> SetLimitsAsync(string name, KeyLimits limits, CancellationToken cancellationToken);

    /// <inheritdoc cref="SetLimitsAsync"/>
    Task<bool> RevokeAsync(string name, CancellationToken cancellationToken);
}

/// <summary>A lone router changes its file.</summary>
public sealed class FileKeyStore(ApiKeys keys) : IKeyStore
{
    public Task<List<(ApiKey Key, bool IsShared)>> ListAsync(CancellationToken cancellationToken) =>
        Task.FromResult(keys.Store.List().Select(key => (key, false)).ToList());

    public Task<string> AddAsync(string name, ApiKeyRole role, KeyLimits limits, string? user, CancellationToken cancellationToken)
    {
        // People scan an invitation at the same time, and the file refuses a second writer.
        lock (keys)
            return Apply(keys.Store.Add(name, role, limits, user));
    }

    public Task<bool> SetLimitsAsync(string name, KeyLimits limits, CancellationToken cancellationToken) =>
        keys.Store.SetLimits(name, _ => limits) ? Apply(true) : Task.FromResult(false);

    public Task<bool> RevokeAsync(string name, CancellationToken cancellationToken) => keys.Store.Revoke(name) ? Apply(true) : Task.FromResult(false);

    public Task<string?> ReplaceAsync(string name, CancellationToken cancellationToken) => Apply(keys.Store.Replace(name));

    private Task<T> Apply<T>(T result)
    {
        keys.Reload();
        return Task.FromResult(result);
    }
}

/// <summary>Several routers each have a copy of the file, so they only read it. Changes go to the database.</summary>
public sealed class SharedKeyStore(ApiKeyFile file, SharedKeys shared) : IKeyStore
{
    private const int MaxRevoked = 10_000;

    public async Task<List<(ApiKey Key, bool IsShared)>> ListAsync(CancellationToken cancellationToken) => All(await shared.ReadAsync(cancellationToken));

    public async Task<string> AddAsync(string name, ApiKeyRole role, KeyLimits limits, string? user, CancellationToken cancellationToken)
    {
        var (key, line) = ApiKeyFile.Create(name, role, limits, user);
        await shared.ChangeAsync(stored => stored.Lines.Contains(line) ? null
            : All(stored).Exists(one => one.Key.IsNamed(name)) ? throw ApiKeyFile.NameTaken(name)
            : stored with { Lines = [.. stored.Lines, line] }, cancellationToken);
        return key;
    }

    public async Task<bool> SetLimitsAsync(string name, KeyLimits limits, CancellationToken cancellationToken)
    {
        var isFound = false;
        await shared.ChangeAsync(stored =>
        {
            if (InFile(stored).Any(key => key.IsNamed(name)))
                throw new HttpException(StatusCodes.Status409Conflict,
                    "This key is in the routers' file. Change it with `mesh api-keys limit`, and give the file to all routers.", "key_in_file");
            if (stored.Lines.Select(line => Named(line, name)).FirstOrDefault(key => key is not null) is not { } old)
                return null;
            isFound = true;
            var changed = old with { Limits = limits };
            return stored with { Lines = [.. stored.Lines.Select(LineFor)] };

            string LineFor(string line) =>
                StoredKeys.Read(line) is not { } key ? line : (key.IsNamed(name) ? changed : key.WithBudgetOf(changed)).ToLine();
        }, cancellationToken);
        return isFound;
    }

    public async Task<bool> RevokeAsync(string name, CancellationToken cancellationToken)
    {
        var isFound = false;
        await shared.ChangeAsync(stored =>
        {
            if (!All(stored).Exists(one => one.Key.IsNamed(name)))
                return null;
            isFound = true;
            return Without(stored, name);
        }, cancellationToken);
        return isFound;
    }

    public async Task<string?> ReplaceAsync(string name, CancellationToken cancellationToken)
    {
        var (secret, isFound) = (ApiKeyFile.NewSecret(), false);
        await shared.ChangeAsync(stored =>
        {
            if (All(stored).FindAll(one => one.Key.IsNamed(name)) is not [var (key, _)])
                return null;
            isFound = true;
            var rest = Without(stored, name);
            return rest with { Lines = [.. rest.Lines, key.WithSecret(secret).ToLine()] };
        }, cancellationToken);
        return isFound ? secret : null;
    }

    private StoredKeys Without(StoredKeys stored, string name)
    {
        string[] revoked = [.. stored.Revoked, .. InFile(stored).Where(key => key.IsNamed(name)).Select(key => key.Hash)];
        return revoked.Length <= MaxRevoked ? new([.. stored.Lines.Where(line => Named(line, name) is null)], revoked)
            : throw new HttpException(StatusCodes.Status409Conflict,
                $"{MaxRevoked} keys of the routers' file are revoked already. Take this one out of the file.", "too_many_keys");
    }

    private static ApiKey? Named(string line, string name) => StoredKeys.Read(line) is { } key && key.IsNamed(name) ? key : null;

    private IEnumerable<ApiKey> InFile(StoredKeys stored) => file.List().Where(key => !stored.Revoked.Contains(key.Hash));

    private List<(ApiKey Key, bool IsShared)> All(StoredKeys stored) =>
        [.. InFile(stored).Select(key => (key, false)), .. stored.Lines.Select(StoredKeys.Read).OfType<ApiKey>().Select(key => (key, true))];
}
