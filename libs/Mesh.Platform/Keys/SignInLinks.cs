namespace Mesh.Platform.Keys;

/// <summary>Links that sign a browser in. The key is in the fragment, which a browser sends to no server.</summary>
public static class SignInLinks
{
    /// <summary>A longer link makes a QR code that a phone cannot read from a screen.</summary>
    private const int MaxAddress = 256;

    public static bool IsAddress(string text) => text.Length <= MaxAddress && !text.Any(char.IsControl)
        && Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", Query: "", Fragment: "", UserInfo: "" };

    public static string Of(string address, string key) => $"{address.TrimEnd('/')}/#key={key}";
}
