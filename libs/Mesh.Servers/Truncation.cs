using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Servers.Programs;
using Mesh.Servers.Wire;

namespace Mesh.Servers;

/// <summary>Shortens what is too long, if the client allows that. Only the server can count tokens, so it is asked again.</summary>
internal static class Truncation
{
    /// <summary>A router shortens a conversation first, unless it is of an earlier release or the context's length is not listed.</summary>
    public static async Task<OpenAnswer> OpenAsync(ServerProgram program, ServerRequest request, KnownModel model, CancellationToken cancellationToken)
    {
        while (true)
            try
            {
                return await program.OpenAsync(request, model, cancellationToken);
            }
            catch (ApiException fault) when (fault.Code == Faults.TooLong && request.Truncates && WithoutOldest(request.Messages) is { } rest)
            {
                request = request with { Messages = rest };
            }
    }

    public static async Task<ServerVectors> EmbedAsync(ServerProgram program, ServerTexts request, CancellationToken cancellationToken)
    {
        try
        {
            return await program.EmbedAsync(request, cancellationToken);
        }
        catch (ApiException fault) when (fault.Code == Faults.TooLong && request is { Truncates: true, Texts: [{ Length: > 2 } text] })
        {
            var length = Math.Max(2, (int)(0.95 * text.Length * (fault.Overflow is { Tokens: > 0 } overflow ? (double)overflow.Limit / overflow.Tokens : 0.8)));
            return await EmbedAsync(program, request with { Texts = [text[..(char.IsLowSurrogate(text[length]) ? length - 1 : length)]] }, cancellationToken);
        }
        catch (ApiException fault) when (fault.Code == Faults.TooLong && request is { Truncates: true, Texts.Count: > 1 })
        {
            // The error does not say which text it means.
            var parts = new List<ServerVectors>();
            foreach (var text in request.Texts)
                parts.Add(await EmbedAsync(program, request with { Texts = [text] }, cancellationToken));
            return VectorCheck.Join(request, parts);
        }
    }

    /// <summary>Drops the oldest quarter of the turns, and keeps the system's messages. Null if only one turn is left.</summary>
    private static ServerMessage[]? WithoutOldest(IReadOnlyList<ServerMessage> messages)
    {
        int[] turns = [.. Enumerable.Range(0, messages.Count).Where(i => messages[i].Role == "user")];
        return turns.Length < 2 ? null : [.. messages.Where((message, i) => message.Role == "system" || i >= turns[Math.Max(1, turns.Length / 4)])];
    }
}
