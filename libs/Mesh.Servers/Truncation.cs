using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Servers.Programs;
using Mesh.Servers.Wire;

namespace Mesh.Servers;

/// <summary>Cuts texts to embed that are too long, if the client allows that. Only the server can count tokens, so it is asked again.</summary>
internal static class Truncation
{
    public static async Task<ServerVectors> EmbedAsync(ServerProgram program, ServerTexts request, CancellationToken cancellationToken)
    {
        try
        {
            // A server that may cut does not tell whether it has.
            return await program.EmbedAsync(request with { Truncates = false }, cancellationToken);
        }
        catch (ApiException fault) when (fault.Code == Faults.TooLong && request.Truncates)
        {
            if (request.Texts.Count == 1)
                return await EmbedStartAsync(program, request, cancellationToken) with { Truncated = 1 };
            // The error does not say which text it means.
            var parts = new List<ServerVectors>();
            foreach (var text in request.Texts)
                parts.Add(await EmbedAsync(program, request with { Texts = [text] }, cancellationToken));
            return VectorCheck.Join(request, parts);
        }
    }

    private static async Task<ServerVectors> EmbedStartAsync(ServerProgram program, ServerTexts request, CancellationToken cancellationToken)
    {
        try
        {
            return await program.EmbedAsync(request, cancellationToken);
        }
        catch (ApiException fault) when (fault.Code == Faults.TooLong && request.Texts is [{ Length: > 2 } text])
        {
            var length = Math.Max(2, (int)(0.95 * text.Length * (fault.Overflow is { Tokens: > 0 } overflow ? (double)overflow.Limit / overflow.Tokens : 0.8)));
            return await EmbedStartAsync(program, request with { Texts = [text[..(char.IsLowSurrogate(text[length]) ? length - 1 : length)]] }, cancellationToken);
        }
    }
}
