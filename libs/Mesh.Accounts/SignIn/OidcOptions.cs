using Mesh.Contracts.Settings;

namespace Mesh.Accounts.SignIn;

/// <summary>A company's sign-in, by OpenID Connect. Section <c>Mesh:Oidc</c>.</summary>
public sealed class OidcOptions
{
    public const string Section = "Mesh:Oidc";
    private const int MaxLength = 4096;

    /// <summary>The provider's address. With it, every request needs a token or an API key.</summary>
    public string Authority { get; set; } = "";

    /// <summary>The <c>aud</c> that an access token must have.</summary>
    public string Audience { get; set; } = "";

    /// <summary>The console's client at the provider. Without it, only the API takes sign-ins.</summary>
    public string ClientId { get; set; } = "";

    /// <summary>That client's secret, if it has one.</summary>
    public string ClientSecret { get; set; } = "";

    /// <summary>The claim that admits a user and gives the role.</summary>
    public string Claim { get; set; } = "roles";

    /// <summary>Values of that claim that admit a user, separated by <c>;</c>.</summary>
    public string Users { get; set; } = "";

    /// <summary>Values of that claim that admit an admin, separated by <c>;</c>.</summary>
    public string Admins { get; set; } = "";

    /// <summary>Also true for an incomplete section, which must end the start and not leave the router open.</summary>
    public static bool IsSet(IConfiguration configuration) => configuration.GetSection(Section).GetChildren().Any(one => !string.IsNullOrEmpty(one.Value));

    /// <exception cref="SettingException">It names every fault, and no value.</exception>
    public static OidcOptions Read(IConfiguration configuration)
    {
        var options = configuration.GetSection(Section).Get<OidcOptions>() ?? new();
        List<string> faults = [];
        Check(IsSafe(options.Authority) && new Uri(options.Authority) is { Query: "", Fragment: "", UserInfo: "" },
            "Mesh__Oidc__Authority must be the provider's https address, such as https://login.microsoftonline.com/TENANT/v2.0. Only loopback may use http.");
        Check(!string.IsNullOrWhiteSpace(options.Audience), "Mesh__Oidc__Audience must be the 'aud' of the access tokens for this mesh.");
        Check(!string.IsNullOrWhiteSpace(options.Claim), "Mesh__Oidc__Claim must name a claim, such as roles or groups.");
        Check(ValuesOf(options.Users).Length + ValuesOf(options.Admins).Length > 0,
            "Mesh__Oidc__Users or Mesh__Oidc__Admins must name the values of the claim that admit somebody.");
        Check(options.ClientSecret is "" || options.ClientId is not "", "Mesh__Oidc__ClientSecret needs Mesh__Oidc__ClientId.");
        foreach (var setting in configuration.GetSection(Section).GetChildren())
            Check(setting.Value?.Length is not > MaxLength, $"Mesh__Oidc__{setting.Key} must have at most {MaxLength} characters.");
        return faults.Count == 0 ? options : throw new SettingException(string.Join(' ', faults));

        void Check(bool good, string fault)
        {
            if (!good)
                faults.Add(fault);
        }
    }

    /// <summary>Whether nobody on the way can read or change what goes to this address.</summary>
    public static bool IsSafe(string? address) =>
        Uri.TryCreate(address, UriKind.Absolute, out var uri) && (uri.Scheme == Uri.UriSchemeHttps || (uri.Scheme == Uri.UriSchemeHttp && uri.IsLoopback));

    public static string[] ValuesOf(string list) => list.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
