using System.Globalization;
using Mesh.Platform.Keys;
using Microsoft.AspNetCore.Http;

namespace Mesh.Governance.Http.Doors;

/// <summary>A door's word on who has asked. Without it, that is the account that joined. No value opens more than a key of the caller's own would.</summary>
public static class DoorCaller
{
    /// <summary>Has an API key, <see cref="Guest"/> or <see cref="Forwarded"/>.</summary>
    public const string Header = "x-mesh-caller";

    /// <summary>The request came through a proxy, without a key.</summary>
    public const string Forwarded = "forwarded";

    private const string GuestStart = "guest:";

    /// <param name="account">Null: the system cannot tell.</param>
    public static string Guest(uint? account) => string.Create(CultureInfo.InvariantCulture, $"{GuestStart}{account}");

    public static string? KeyOf(HttpRequest request) => request.Headers[Header].ToString() is var text && ApiKeyFile.IsKey(text) ? text : null;

    public static bool IsGuest(HttpRequest request, out uint? account)
    {
        var text = request.Headers[Header].ToString();
        var isGuest = text.StartsWith(GuestStart, StringComparison.Ordinal);
        account = isGuest && uint.TryParse(text.AsSpan(GuestStart.Length), CultureInfo.InvariantCulture, out var number) ? number : null;
        return isGuest;
    }
}
