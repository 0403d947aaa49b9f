using Mesh.Platform.Keys;
using Microsoft.AspNetCore.Authentication;

namespace Router.Api.Http.Security;

/// <summary>The router's one authentication scheme. A wrong credential throws, so that each API words its own error.</summary>
internal sealed class CallerHandler(CallerFinder callers) : IAuthenticationHandler
{
    private HttpContext _context = null!;

    public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context)
    {
        _context = context;
        return Task.CompletedTask;
    }

    public async Task<AuthenticateResult> AuthenticateAsync() => await callers.FindAsync(_context) is { } identity
        ? AuthenticateResult.Success(new(new(identity), MeshIdentity.Scheme))
        : AuthenticateResult.NoResult();

    public Task ChallengeAsync(AuthenticationProperties? properties) => Results.Unauthorized().ExecuteAsync(_context);

    public Task ForbidAsync(AuthenticationProperties? properties) => Results.StatusCode(StatusCodes.Status403Forbidden).ExecuteAsync(_context);
}
