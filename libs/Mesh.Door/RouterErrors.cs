using System.Net;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http.Doors;

namespace Mesh.Door;

/// <summary>Reads the errors of routers and gateways.</summary>
internal static class RouterErrors
{
    /// <summary>The code of a response which says that the router is away. Null for any other, and so for every refusal.</summary>
    /// <remarks>A machine that was away for a day has an expired certificate. It stays alone for the seconds until it has a new one.</remarks>
    public static string? AbsenceOf(HttpResponseMessage response)
    {
        if (response.StatusCode is not (HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.Forbidden))
            return null;
        var code = CodeOf(response);
        return code is DoorErrors.Unreachable or DoorErrors.CertificateRequired or ApiErrors.ShuttingDown ? code : null;
    }

    /// <summary>Null for a success.</summary>
    public static string? CodeOf(HttpResponseMessage response) => response.Headers.TryGetValues(DoorErrors.Header, out var codes) ? codes.First() : null;

    /// <summary>The message of an error body or an error event of any API; null if it is none.</summary>
    public static string? MessageOf(ReadOnlySpan<byte> text)
    {
        if (text.IndexOf("\"error\":"u8) < 0 || text.IndexOf((byte)'{') is not (>= 0 and var start))
            return null;
        try
        {
            var root = JsonElement.Parse(text[start..]);
            var error = Field(root, "error") ?? Field(Field(root, "response"), "error");
            return (Field(error, "message") ?? error) is { ValueKind: JsonValueKind.String } message ? message.GetString() : null;
        }
        catch (JsonException)
        {
            return null;
        }

        static JsonElement? Field(JsonElement? parent, string name) =>
            parent is { ValueKind: JsonValueKind.Object } fields && fields.TryGetProperty(name, out var value) ? value : null;
    }
}
