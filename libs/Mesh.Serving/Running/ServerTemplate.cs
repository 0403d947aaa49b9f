using Mesh.Chat;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Pools.Servers;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Mesh.Serving.Running;

/// <summary>Offers one server the <see cref="Arrangements"/> of a conversation. Its template shows only in refusals and counts.</summary>
/// <param name="asked">Has all but the messages.</param>
internal sealed class ServerTemplate(ServerRequest asked, ServerAttempt attempt)
{
    private const string Short = "x", Long = "x x x x x x x x x";

    /// <summary>The result for the first arrangement that the server takes.</summary>
    /// <exception cref="ApiException">Its first refusal, if it takes none.</exception>
    public async Task<T> OfferAsync<T>(IReadOnlyList<ChatTurn> turns, Func<ServerRequest, Task<T>> ask)
    {
        var images = ImageMarkers.For(turns);
        try
        {
            return await OfferAsync(images is null ? turns : [.. turns.Select(images.Mark)], images ?? new(), ask);
        }
        catch (ApiException refusal) when (MayBeOfTemplate(refusal) && images is not null && attempt.Listed.Sees is null
            && turns.SelectMany(turn => turn.Images).All(image => !image.IsInQuestion))
        {
            // It does not tell whether its model sees. One that does not reads a note for each earlier image.
            return await OfferAsync(turns, new(), ask);
        }
    }

    /// <summary>The tokens of the prompt. A server that does not count tells them with an answer of one token.</summary>
    /// <exception cref="ApiException">It refuses the request, or tells no number.</exception>
    public async Task<int> CountAsync(ServerRequest request)
    {
        if (await attempt.Server.CountAsync(request, attempt.Stopped) is { } counted)
            return counted;
        try
        {
            var probe = request with { MaxTokens = 1, Truncates = false, MustCall = false, Schema = null, Grammar = null };
            return await attempt.Server.AnswerAsync(probe, attempt.Stopped).Select(next => next.Usage?.PromptTokens)
                .MaxAsync(cancellationToken: attempt.Stopped) is > 0 and var read ? read
                : throw ApiErrors.Unsupported("model", "Unsupported value for 'model': its server does not count tokens.");
        }
        catch (ApiException refusal) when (refusal.Overflow is { } overflow)
        {
            return overflow.Tokens;
        }
    }

    private static bool MayBeOfTemplate(ApiException refusal) =>
        refusal.Code is not (ApiErrors.TooLong or ApiErrors.UnsupportedValue or "content_filter");

    private async Task<T> OfferAsync<T>(IReadOnlyList<ChatTurn> turns, ImageMarkers images, Func<ServerRequest, Task<T>> ask)
    {
        var knowsCalls = attempt.Listed.CallsTools || asked.Tools.Count > 0;
        turns = Arrangements.WithReadableCalls(turns, knowsCalls, asked.Continues ? ChatEnd.Open : ChatEnd.NewAnswer);
        ApiException? first = null;
        foreach (var arranged in Arrangements.All.Select(arrange => arrange(turns))
            .DistinctBy(form => string.Concat(form.Select(turn => turn.Role + turn.Calls.Count))))
            try
            {
                if (await ShowsAllAsync(arranged))
                    return await ask(With(arranged, images));
            }
            catch (ApiException refusal) when (MayBeOfTemplate(refusal))
            {
                first ??= refusal;
            }
        // The last arrangement has no system message, so it was asked.
        throw first!;
    }

    /// <summary>A turn is shown if the prompt grows with it as with a user's turn. A server that does not count is not relied on.</summary>
    private async Task<bool> ShowsAllAsync(IReadOnlyList<ChatTurn> turns)
    {
        var atRisk = Arrangements.AtRisk(turns);
        if (atRisk.All(i => i == 0))
            return true;
        if (await CountOutlineAsync(_ => false) is not { } least)
            return false;
        var user = turns.ToList().FindLastIndex(turn => turn is { Role: "user", Content.Length: > 0 });
        return await CountOutlineAsync(i => i == user) - least is > 0 and var growth
            && await CountOutlineAsync(atRisk.Contains) - least > growth * (atRisk.Count - 0.5);

        Task<int?> CountOutlineAsync(Func<int, bool> isLong) =>
            attempt.Server.CountAsync(With(Arrangements.Outline(turns, i => isLong(i) ? Long : Short), new()), attempt.Stopped);
    }

    private ServerRequest With(IReadOnlyList<ChatTurn> turns, ImageMarkers images) =>
        asked with { Model = attempt.Model, Messages = ServerRequests.MessagesOf(turns, images) };
}
