using Mesh.Contracts.Requests;

namespace Router.Api.Http;

/// <summary>A request's demand that no untrusted machine reads it. The field and the header each suffice, so a body cannot undo what a proxy has set.</summary>
internal static class OwnMachines
{
    /// <summary>For clients that cannot add fields to a body.</summary>
    public const string Header = "x-mesh-own-machines";

    public const string Field = "own_machines";

    /// <exception cref="ApiException">The field or the header is no boolean.</exception>
    public static bool AreDemanded(in JsonFields body, HttpRequest request) => AreDemanded(request) | AreDemanded(body);

    /// <summary>By the field alone.</summary>
    public static bool AreDemanded(in JsonFields body) => body.Object("mesh")?.Flag(Field) ?? false;

    /// <summary>By the header alone. It may be repeated.</summary>
    /// <exception cref="ApiException">It is no boolean.</exception>
    public static bool AreDemanded(HttpRequest request)
    {
        var areDemanded = false;
        foreach (var line in request.Headers[Header])
            foreach (var value in (line ?? "").Split(','))
                areDemanded |= bool.TryParse(value, out var flag) ? flag : throw ApiErrors.Invalid(Header,
                    $"Invalid '{Header}': expected 'true' or 'false', but got '{(value.Length <= 64 ? value : value[..64] + "...")}' instead.");
        return areDemanded;
    }
}
