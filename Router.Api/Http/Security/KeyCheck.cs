using Mesh.Accounts.Keys;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Timing;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Platform.Keys;
using Mesh.Store;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Router.Api.Http.Security;

/// <summary>Checks what a request shows: an API key, a token from the data folder, or a company's sign-in.</summary>
internal sealed class KeyCheck(
    ApiKeys keys, WrongKeys wrong, IMeshNode node, IOptions<RouterOptions> options, IConfiguration configuration, TimeProvider time,
    SharedKeys? shared = null, ICompanySignIn? company = null)
{
    private static readonly TimeSpan HaltTimeout = TimeSpan.FromSeconds(2);

    /// <summary>By their hashes. The host has made them before it started the router.</summary>
    private readonly Lazy<Dictionary<string, string>> _tokenHolders = new(() => (
        from holder in LocalTokens.Services.Append(LocalTokens.Owner)
        let token = LocalTokens.Read(GovernanceOptions.DataFolder(configuration), holder)
        where token is not null
        select (ApiKeyFile.HashOf(token), holder)).ToDictionary());

    /// <param name="mayBeNoKey">The caller needs no key, so a placeholder such as <c>ollama</c> is no wrong one.</param>
    /// <returns>Null: it counts as no key.</returns>
    /// <exception cref="ApiException">It is wrong or has expired, or cannot be checked now.</exception>
    public async ValueTask<MeshIdentity?> FindAsync(HttpContext context, string shown, bool mayBeNoKey)
    {
        if (LocalTokens.IsToken(shown))
            return HolderOf(shown);
        if (company?.Recognizes(shown) == true && keys.Find(shown) is null)
            return await CheckSignInAsync(context, shown);
        var mustBeKey = !mayBeNoKey || ApiKeyFile.IsKey(shown);
        // A halt must get through whatever is down.
        if (mustBeKey && shared is { IsRead: false } && !RateLimits.IsOfHalt(context.Request.Path))
            await shared.WaitForFirstReadAsync(context.RequestAborted);
        if (keys.Find(shown) is not { } key)
            return mustBeKey ? throw Wrong(context) : null;
        if (key.Limits.Expires is { } expiry && expiry <= time.GetUtcNow())
            throw HttpErrors.Unauthorized(
                $"The API key '{key.Name}' expired at {KeyLimits.TextOf(expiry)}. Ask the mesh's operator to extend it.", HttpErrors.WrongKey);
        return new(CredentialKind.Key, key.Role == ApiKeyRole.Invitation ? Caller.OfInvited(key) : keys.CallerOf(key), key);
    }

    private MeshIdentity? HolderOf(string token) => _tokenHolders.Value.GetValueOrDefault(ApiKeyFile.HashOf(token)) switch
    {
        null => null,
        LocalTokens.Owner => keys.Required ? null : MeshIdentity.Owner(),
        var service when node.Configuration?.Security?.IsRevoked(service) == true =>
            throw HttpErrors.Unauthorized($"A vote has revoked the access of '{service}'.", HttpErrors.WrongKey),
        var service => MeshIdentity.OfService(service),
    };

    /// <summary>Keys are 256 random bits, which nobody guesses: the right one never waits for others who share its address.</summary>
    private ApiException Wrong(HttpContext context) => wrong.TryCount(context.Connection.RemoteIpAddress) is not { } wait
        ? HttpErrors.Unauthorized("Incorrect API key provided.", HttpErrors.WrongKey)
        : ApiErrors.Busy(
            $"Too many wrong API keys came from this address. The limit is {options.Value.WrongKeysPerMinute} a minute (Mesh__Router__WrongKeysPerMinute). "
            + "Please try again later.", wait);

    private async Task<MeshIdentity> CheckSignInAsync(HttpContext context, string credential)
    {
        var isHalt = HttpMethods.IsPost(context.Request.Method) && RateLimits.IsOfHalt(context.Request.Path);
        using var deadline = new Deadline(isHalt ? HaltTimeout : Timeout.InfiniteTimeSpan, time, context.RequestAborted);
        try
        {
            var person = await company!.CheckAsync(context, credential, deadline.Token);
            return new(CredentialKind.SignIn, keys.CallerOf(person), person);
        }
        catch (Exception fault) when (isHalt && (deadline.HasPassed || fault is StateStoreException or ApiException { Kind: ErrorKind.Unavailable }))
        {
            // A halt must get through whatever is down. A member has signed it, and that is still checked.
            var anybody = new ApiKey("unchecked sign-in", "", ApiKeyRole.User);
            return new(CredentialKind.SignIn, new(anybody.UserId), anybody);
        }
    }
}
