using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using Mesh.Platform.Files;

namespace Governance.Workflows.Errors;

/// <summary>Bodies that are signed notes.</summary>
internal static class Notes
{
    /// <exception cref="ActRefusedException">It is too long, no text, or holds a key.</exception>
    public static async Task<string> ReadAsync(HttpRequest request)
    {
        var buffer = new byte[SignedAct.MostBytes + 1];
        var length = await request.Body.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, request.HttpContext.RequestAborted);
        if (length > SignedAct.MostBytes)
            throw new ActRefusedException(ActCode.TooLarge, $"A signed request can have at most {SignedAct.MostBytes} bytes.");
        try
        {
            var note = TextFile.Tidy(TextFile.Decode(buffer.AsSpan(0, length), "This signed request"));
            Secrecy.Check(note);
            return note;
        }
        catch (InvalidDataException fault)
        {
            throw new ActRefusedException(ActCode.Invalid, fault.Message);
        }
    }

    public static RouteHandlerBuilder AcceptsNote(this RouteHandlerBuilder endpoint) => endpoint.Accepts<string>("text/plain");

    /// <summary>What an act may be answered with.</summary>
    public static RouteHandlerBuilder Refuses(this RouteHandlerBuilder endpoint)
    {
        foreach (var status in (ReadOnlySpan<int>)[400, 403, 404, 409, 413, 503])
            endpoint.ProducesProblem(status);
        return endpoint;
    }
}
